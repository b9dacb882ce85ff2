package io.ottla.kafka.handler.topic;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Event;
import io.ottla.kafka.handler.cluster.ClusterApis;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.kafka.wire.TestRequestBudgets;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.Clusters;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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
 * An in-process, three-broker cluster whose topic and cluster API handlers are called without a
 * socket. Requests and responses are serialized and parsed again, which verifies that each response
 * is valid in its version.
 */
final class AdminApiFixture implements AutoCloseable {
  static final String CLUSTER_NAME = "c1";

  private final Deployment deployment;
  private final Services services;

  AdminApiFixture(Path directory) throws IOException {
    deployment = Deployment.open(TestDeployment.config(directory), Optional::empty);
    services = TestServices.start(deployment);
    services
        .clusters()
        .create(
            new Clusters.NewCluster(
                CLUSTER_NAME,
                OptionalInt.of(3),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                OptionalInt.empty()));
  }

  /** Returns the wall-clock time that a journal entry would get now. */
  public long clusterTimeMs() {
    return cluster().clock().wallMs();
  }

  private ServingCluster cluster() {
    return deployment.cluster(Optional.of(CLUSTER_NAME));
  }

  Optional<Topic> topic(String name) {
    return cluster().view().topic(name);
  }

  /** Returns the total number of applied journal entries across all data groups. */
  long totalAppliedEntries() {
    return IntStream.rangeClosed(1, 3).mapToLong(this::maxAppliedIndex).sum();
  }

  private long maxAppliedIndex(int group) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(broker ->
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

  /** Appends {@code count} events with one-byte values, no key and timestamp 1. */
  void append(String topic, int partition, int count) {
    List<Event> events =
        IntStream.range(0, count)
            .mapToObj(_ ->
                new Event(
                    partition,
                    null,
                    ByteBuffer.wrap("1".getBytes(StandardCharsets.UTF_8)),
                    List.of(),
                    1))
            .toList();
    services
        .produceEvents(Permissions.ALL)
        .produce(
            new ProduceRequest(
                Optional.empty(), topic, events, HangTimeout.DURATION, Optional.empty()))
        .orThrow();
  }

  /**
   * Waits until each replica of partition 0 has reached the given end offset, and returns each
   * replica's record batches.
   */
  List<ByteBuffer> readReplicas(String name, long endOffset) throws IOException {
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
      // Wait before reading: a read's offsets can be newer than its bytes.
      Awaitility.await()
          .until(() ->
              reader.read(topic.id(), 0, 0, 1) instanceof PartitionRead.Batches batches
                  && batches.offsets().logEndOffset() == endOffset);
      PartitionRead read = reader.read(topic.id(), 0, 0, 1 << 20);
      replicas.add(((PartitionRead.Batches) read).bytes());
    }
    return replicas;
  }

  /** Waits until the partition has a leader and returns its broker id. */
  int leaderOf(String topic, int partition) {
    int group = topic(topic).orElseThrow().groupOfPartition().get(partition);
    return Awaitility.await()
        .until(() -> cluster().dataGroup(group).replication().leadership(), Optional::isPresent)
        .map(Leadership::brokerId)
        .orElseThrow();
  }

  /** Sends a request to broker 1 as a principal with all permissions. */
  <T extends ApiMessage> T send(int version, ApiMessage request, Class<T> responseType) {
    return send(version, request, responseType, 1, Permissions.ALL);
  }

  <T extends ApiMessage> T send(
      int version,
      ApiMessage request,
      Class<T> responseType,
      int brokerId,
      Permissions permissions) {
    Api<?> api =
        Stream.of(TopicApis.all(false), ClusterApis.all(TestKafkaServers.NO_AUTO_CREATION))
            .flatMap(List::stream)
            .filter(candidate -> candidate.key().id == request.apiKey())
            .findAny()
            .orElseThrow();
    if (version < api.minVersion() || version > api.maxVersion()) {
      throw new AssertionError("unsupported API version: " + api.key() + " " + version);
    }
    ApiMessageType type = ApiMessageType.fromApiKey(request.apiKey());
    return responseType.cast(
        roundTrip(
            handle(
                api,
                (short) version,
                roundTrip(request, type.newRequest(), version),
                brokerId,
                permissions),
            type.newResponse(),
            version));
  }

  @SuppressWarnings("unchecked")
  private <T extends ApiMessage> ApiMessage handle(
      Api<T> api, short version, ApiMessage request, int brokerId, Permissions permissions) {
    Principal principal =
        new Principal("somebody", permissions, RateLimits.NONE, "", Authentication.NONE);
    try {
      Response response =
          api.handler()
              .handle(
                  new Call<>(
                      version,
                      (T) request,
                      new ListenerBroker(cluster(), brokerId),
                      new Client("test", InetAddress.getLoopbackAddress(), principal, services),
                      TestRequestBudgets.unbounded()));
      return ((Response.Ready) response).body().data();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static ApiMessage roundTrip(ApiMessage message, ApiMessage target, int version) {
    var cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(message.size(cache, (short) version));
    message.write(new ByteBufferAccessor(bytes), cache, (short) version);
    target.read(new ByteBufferAccessor(bytes.flip()), (short) version);
    return target;
  }

  @Override
  public void close() throws IOException {
    deployment.endLongPolls();
    services.close();
    deployment.close();
  }
}
