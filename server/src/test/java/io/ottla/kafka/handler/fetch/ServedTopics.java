package io.ottla.kafka.handler.fetch;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Topics;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand;
import io.ottla.storage.record.Compression;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.ApiMessage;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** A cluster of one broker whose topics handlers read and write. */
public final class ServedTopics implements AutoCloseable {
  /** The size at which a new segment begins, so that older ones can be compacted. */
  private static final int SEGMENT_BYTES = 4 << 20;

  private final Deployment deployment;
  private final Services useCases;
  private @Nullable KafkaServer server;
  private @Nullable BrokerPorts ports;

  public ServedTopics(Path directory) throws IOException {
    deployment =
        Deployment.open(
            new Deployment.Config(
                List.of(directory),
                "127.0.0.1",
                8080,
                new SystemDisk(),
                InstantSource.system(),
                new BrokerSettings(
                    ReplicationSettings.forTests(),
                    100,
                    50,
                    Duration.ofMillis(50),
                    Duration.ofMillis(50))));
    useCases = Services.of(deployment, InstantSource.system());
    value(
        useCases
            .clusters()
            .create(
                new Clusters.NewCluster(
                    "c1",
                    OptionalInt.of(1),
                    Optional.empty(),
                    OptionalInt.empty(),
                    OptionalDouble.empty(),
                    OptionalInt.of(0))));
  }

  public ServingCluster cluster() {
    return value(deployment.cluster(Optional.of("c1")));
  }

  /** Opens the cluster's port for Kafka's clients; returns its address. */
  public String listen() {
    return listen(false);
  }

  /** Opens the port of a server that may create topics at their first use. */
  public String listen(boolean createsTopics) {
    var config = new KafkaServer.Config("127.0.0.1", "http://127.0.0.1");
    server = KafkaServer.start(config, useCases, createsTopics);
    ports = BrokerPorts.start(deployment, server::listen);
    BrokerEndpoint endpoint =
        Awaitility.await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> cluster().endpoints().getFirst(), each -> each.port().isPresent());
    return endpoint.host() + ":" + endpoint.port().getAsInt();
  }

  public Topic createTopic(String name, int partitions) {
    return createTopic(name, partitions, CleanupPolicy.DELETE);
  }

  public Topic createTopic(String name, int partitions, CleanupPolicy cleanup) {
    value(
        useCases
            .topics()
            .create(
                new Topics.TopicRequest(
                    Optional.empty(),
                    name,
                    OptionalInt.of(partitions),
                    OptionalDouble.empty(),
                    OptionalLong.empty(),
                    OptionalLong.of(SEGMENT_BYTES),
                    Optional.of(Compression.NONE),
                    Optional.of(cleanup),
                    OptionalInt.empty(),
                    Optional.empty())));
    return cluster().view().topic(name).orElseThrow();
  }

  public void deleteTopic(String name) {
    value(useCases.topics().delete(Optional.empty(), name));
  }

  /** Appends one batch with an event for each time; all have the same key. */
  void append(String topic, int partition, int valueBytes, long... timesMs) {
    ByteBuffer key = ByteBuffer.allocate(1);
    List<Event> events =
        Arrays.stream(timesMs)
            .mapToObj(
                time -> new Event(partition, key, ByteBuffer.allocate(valueBytes), List.of(), time))
            .toList();
    value(
        useCases
            .produceEvents(Permissions.ALL)
            .produce(
                new ProduceRequest(
                    Optional.empty(), topic, events, Duration.ofSeconds(30), Optional.empty())));
  }

  /** Removes the records below an offset. */
  void trim(Topic topic, int partition, long newStartOffset) {
    group(topic, partition)
        .accumulator()
        .submitAndAwait(List.of(new DataCommand.TrimFront(topic.id(), partition, newStartOffset)));
  }

  public DataGroup group(Topic topic, int partition) {
    return cluster().dataGroup(topic.groupOfPartition().get(partition));
  }

  /** Returns the leader of a partition, which may be under election at this instant. */
  public Leadership leader(Topic topic, int partition) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> group(topic, partition).replication().leadership(), Optional::isPresent)
        .orElseThrow();
  }

  /** Returns a request to a broker by a caller who may do everything. */
  public <T extends ApiMessage> Call<T> call(int version, T body, int brokerId) {
    return call(version, body, brokerId, Permissions.ALL);
  }

  public <T extends ApiMessage> Call<T> call(
      int version, T body, int brokerId, Permissions rights) {
    return new Call<>(
        (short) version,
        body,
        new ListenerBroker(cluster(), brokerId),
        new Client(
            "test",
            InetAddress.getLoopbackAddress(),
            new Principal("somebody", rights, RateLimits.NONE, "", Authentication.NONE),
            useCases));
  }

  public static <T extends ApiMessage> T body(Response reply, Class<T> type) {
    return type.cast(((Response.Ready) reply).body().data());
  }

  private static <T> T value(ServiceResult<T> answer) {
    return switch (answer) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T> refused -> throw new AssertionError("refused: " + refused);
    };
  }

  @Override
  public void close() throws IOException {
    deployment.endLongPolls();
    if (server != null && ports != null) {
      ports.close();
      server.close();
    }
    useCases.close();
    deployment.close();
  }
}
