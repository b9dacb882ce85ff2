package io.ottla.kafka.handler.fetch;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.kafka.wire.ResponseShapes;
import io.ottla.kafka.wire.TestRequestBudgets;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiMessage;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** An in-process, single-broker cluster for tests of Kafka request handlers. */
public final class SingleBrokerFixture implements AutoCloseable {
  /** Small enough that segments roll during a test and can be compacted. */
  private static final int SEGMENT_BYTES = 4 << 20;

  private final Deployment deployment;
  private final Services services;
  private @Nullable KafkaServer server;
  private @Nullable BrokerPorts ports;

  public SingleBrokerFixture(Path directory) throws IOException {
    this(directory, settings -> settings);
  }

  public SingleBrokerFixture(Path directory, UnaryOperator<BrokerSettings> customize)
      throws IOException {
    deployment =
        Deployment.open(
            TestDeployment.config(
                new SystemDisk(),
                InstantSource.system(),
                customize.apply(TestDeployment.settings()),
                directory),
            Optional::empty);
    services = TestServices.start(deployment);
    services
        .clusters()
        .create(
            new Clusters.NewCluster(
                "c1",
                OptionalInt.of(1),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                OptionalInt.of(KafkaPorts.NONE)));
  }

  public ServingCluster cluster() {
    return deployment.cluster(Optional.of("c1"));
  }

  public Deployment deployment() {
    return deployment;
  }

  /** Starts the Kafka listener and returns its address as {@code host:port}. */
  public String listen() {
    return listen(false);
  }

  /** Like {@link #listen()}, optionally with automatic topic creation. */
  public String listen(boolean autoCreateTopics) {
    server = TestKafkaServers.start(services, autoCreateTopics);
    ports = BrokerPorts.start(deployment, server::listen);
    // A cluster that has a port before there is a listener would wait for it to be bound.
    services.clusters().alter("c1", OptionalInt.of(KafkaPorts.ANY));
    BrokerEndpoint endpoint =
        Awaitility.await()
            .until(() -> cluster().endpoints().getFirst(), broker -> broker.port().isPresent());
    return endpoint.host() + ":" + endpoint.port().getAsInt();
  }

  public Topic createTopic(String name, int partitions) {
    return createTopic(name, partitions, CleanupPolicy.DELETE);
  }

  public Topic createTopic(String name, int partitions, CleanupPolicy cleanup) {
    services
        .topics()
        .create(
            new TopicRequest(
                Optional.empty(),
                name,
                OptionalInt.of(partitions),
                config ->
                    config
                        .withSegmentBytes(SEGMENT_BYTES)
                        .withCompression(Compression.NONE)
                        .withCleanupPolicy(cleanup)));
    return cluster().view().topic(name).orElseThrow();
  }

  public void deleteTopic(String name) {
    services.topics().delete(Optional.empty(), name);
  }

  /** Appends one batch with one event per timestamp. All events have the same key. */
  void append(String topic, int partition, int valueBytes, long... timestampsMs) {
    ByteBuffer key = ByteBuffer.allocate(1);
    List<Event> events =
        Arrays.stream(timestampsMs)
            .mapToObj(timestamp ->
                new Event(partition, key, ByteBuffer.allocate(valueBytes), List.of(), timestamp))
            .toList();
    services
        .produceEvents(Permissions.ALL)
        .produce(
            new ProduceRequest(
                Optional.empty(), topic, events, HangTimeout.DURATION, Optional.empty()))
        .orThrow();
  }

  /** Advances the partition's log start offset. */
  void deleteRecordsBefore(Topic topic, int partition, long newStartOffset) {
    dataGroup(topic, partition)
        .accumulator()
        .submitAndAwait(
            List.of(new DataCommand.AdvanceLogStartOffset(topic.id(), partition, newStartOffset)));
  }

  public DataGroup dataGroup(Topic topic, int partition) {
    return cluster().dataGroup(topic.groupOfPartition().get(partition));
  }

  /** Returns the partition's leader, waiting if an election is in progress. */
  public Leadership awaitLeader(Topic topic, int partition) {
    return Awaitility.await()
        .until(() -> dataGroup(topic, partition).replication().leadership(), Optional::isPresent)
        .orElseThrow();
  }

  /** Builds a request to the given broker from a principal with all permissions. */
  public <T extends ApiMessage> Call<T> call(int version, T body, int brokerId) {
    return call(version, body, brokerId, Permissions.ALL);
  }

  public <T extends ApiMessage> Call<T> call(
      int version, T body, int brokerId, Permissions permissions) {
    return new Call<>(
        (short) version,
        body,
        new ListenerBroker(cluster(), brokerId),
        new Client(
            "test",
            InetAddress.getLoopbackAddress(),
            new Principal("somebody", permissions, RateLimits.NONE, "", Authentication.NONE),
            services),
        TestRequestBudgets.unbounded());
  }

  /** Returns the body of a response, which must be {@link Response.Ready}. */
  public static <T extends ApiMessage> T body(Response response, Class<T> type) {
    T body = type.cast(((Response.Ready) response).body().data());
    ResponseShapes.check(body);
    return body;
  }

  @Override
  public void close() throws IOException {
    deployment.endLongPolls();
    if (server != null && ports != null) {
      ports.close();
      server.close();
    }
    services.close();
    deployment.close();
  }
}
