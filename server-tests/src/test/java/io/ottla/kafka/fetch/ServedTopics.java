package io.ottla.kafka.fetch;

import io.ottla.access.caller.Authentication;
import io.ottla.access.caller.Principal;
import io.ottla.access.caller.RateLimits;
import io.ottla.access.right.Rights;
import io.ottla.broker.UseCases;
import io.ottla.broker.administer.Clusters;
import io.ottla.broker.administer.Topics;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.append.Event;
import io.ottla.broker.host.BrokerSettings;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.produce.ProduceEvents.ProduceRequest;
import io.ottla.broker.serve.BrokerEndpoint;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.DataCommand;
import io.ottla.disk.SystemDisk;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.request.Seat;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.log.batch.Compression;
import io.ottla.metadata.CleanupPolicy;
import io.ottla.metadata.Topic;
import io.ottla.replication.group.ReplicationGroup.Leadership;
import io.ottla.replication.group.ReplicationSettings;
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
  private final UseCases useCases;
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
    useCases = UseCases.of(deployment, InstantSource.system());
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
            .produceEvents(Rights.ALL)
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
    return call(version, body, brokerId, Rights.ALL);
  }

  public <T extends ApiMessage> Call<T> call(int version, T body, int brokerId, Rights rights) {
    return new Call<>(
        (short) version,
        body,
        new Seat(cluster(), brokerId),
        new Client(
            "test",
            InetAddress.getLoopbackAddress(),
            new Principal("somebody", rights, RateLimits.NONE, "", Authentication.NONE),
            useCases));
  }

  public static <T extends ApiMessage> T body(Response reply, Class<T> type) {
    return type.cast(((Response.Ready) reply).body().data());
  }

  private static <T> T value(Answer<T> answer) {
    return switch (answer) {
      case Answer.Ok<T>(T value) -> value;
      case Answer.Refused<T> refused -> throw new AssertionError("refused: " + refused);
    };
  }

  @Override
  public void close() throws IOException {
    deployment.endWaits();
    if (server != null && ports != null) {
      ports.close();
      server.close();
    }
    useCases.close();
    deployment.close();
  }
}
