package io.ottla.kafka.handler.topic;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.handler.cluster.ClusterApis;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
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
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.awaitility.Awaitility;

/**
 * A cluster of three brokers that is asked through the table of APIs. Requests and answers travel
 * as bytes, so that each answer is one that its version can hold.
 */
final class AskedCluster implements AutoCloseable {
  static final String NAME = "c1";

  private final Deployment deployment;
  private final Services useCases;

  AskedCluster(Path directory) throws IOException {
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
                    NAME,
                    OptionalInt.of(3),
                    Optional.empty(),
                    OptionalInt.empty(),
                    OptionalDouble.empty(),
                    OptionalInt.empty())));
  }

  /**
   * Returns the time that an entry would get now. It may be a millisecond behind the wall clock.
   */
  public long guardedMs() {
    return cluster().clock().millis();
  }

  private ServingCluster cluster() {
    return value(deployment.cluster(Optional.of(NAME)));
  }

  Optional<Topic> topic(String name) {
    return cluster().view().topic(name);
  }

  /** Returns the number of entries of all data groups together. */
  long dataEntries() {
    return IntStream.rangeClosed(1, 3).mapToLong(this::entriesOf).sum();
  }

  private long entriesOf(int group) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(
            broker ->
                deployment
                    .onlineClusters()
                    .getFirst()
                    .broker(broker)
                    .orElseThrow()
                    .raft()
                    .orElseThrow())
        .mapToLong(raft -> raft.status(group).appliedIndex())
        .max()
        .orElseThrow();
  }

  /** Appends events, each of one byte. */
  void append(String topic, int partition, int count) {
    List<Event> events =
        IntStream.range(0, count)
            .mapToObj(
                _ ->
                    new Event(
                        partition,
                        null,
                        ByteBuffer.wrap("1".getBytes(StandardCharsets.UTF_8)),
                        List.of(),
                        1))
            .toList();
    value(
        useCases
            .produceEvents(Permissions.ALL)
            .produce(
                new ProduceRequest(
                    Optional.empty(), topic, events, Duration.ofSeconds(30), Optional.empty())));
  }

  /** Returns the batches of partition 0 at each broker, once it has this number of events. */
  List<ByteBuffer> bytesOfReplicas(String name, long events) {
    Topic topic = topic(name).orElseThrow();
    List<ByteBuffer> replicas = new ArrayList<>();
    for (int broker = 1; broker <= 3; broker++) {
      PartitionReader reader =
          deployment
              .onlineClusters()
              .getFirst()
              .broker(broker)
              .orElseThrow()
              .stateMachine(topic.groupOfPartition().getFirst())
              .orElseThrow()
              .reader();
      PartitionRead read =
          Awaitility.await()
              .atMost(Duration.ofSeconds(60))
              .until(
                  () -> reader.read(topic.id(), 0, 0, 1 << 20),
                  got -> got instanceof PartitionRead.Batches all && all.endOffset() == events);
      replicas.add(((PartitionRead.Batches) read).bytes());
    }
    return replicas;
  }

  /** Returns the number of the broker that leads a partition, once there is one. */
  int leaderOf(String topic, int partition) {
    int group = topic(topic).orElseThrow().groupOfPartition().get(partition);
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> cluster().dataGroup(group).replication().leadership(), Optional::isPresent)
        .map(Leadership::brokerId)
        .orElseThrow();
  }

  /** Asks broker 1 as somebody who may do everything. */
  <T extends ApiMessage> T ask(int version, ApiMessage request, Class<T> answer) {
    return ask(version, request, answer, 1, Permissions.ALL);
  }

  <T extends ApiMessage> T ask(
      int version, ApiMessage request, Class<T> answer, int brokerId, Permissions rights) {
    Api<?> api =
        Stream.of(TopicApis.all(false), ClusterApis.all(AutoTopicCreation.createsNothing()))
            .flatMap(List::stream)
            .filter(row -> row.key().id == request.apiKey())
            .findAny()
            .orElseThrow();
    if (version < api.lowest() || version > api.highest()) {
      throw new AssertionError("not in the table: " + api.key() + " " + version);
    }
    ApiMessageType type = ApiMessageType.fromApiKey(request.apiKey());
    return answer.cast(
        copy(
            answerOf(
                api, (short) version, copy(request, type.newRequest(), version), brokerId, rights),
            type.newResponse(),
            version));
  }

  @SuppressWarnings("unchecked")
  private <T extends ApiMessage> ApiMessage answerOf(
      Api<T> api, short version, ApiMessage request, int brokerId, Permissions rights) {
    Principal principal =
        new Principal("somebody", rights, RateLimits.NONE, "", Authentication.NONE);
    try {
      Response reply =
          api.handler()
              .handle(
                  new Call<>(
                      version,
                      (T) request,
                      new ListenerBroker(cluster(), brokerId),
                      new Client("test", InetAddress.getLoopbackAddress(), principal, useCases)));
      return ((Response.Ready) reply).body().data();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static ApiMessage copy(ApiMessage message, ApiMessage empty, int version) {
    var cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(message.size(cache, (short) version));
    message.write(new ByteBufferAccessor(bytes), cache, (short) version);
    empty.read(new ByteBufferAccessor(bytes.flip()), (short) version);
    return empty;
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
    useCases.close();
    deployment.close();
  }
}
