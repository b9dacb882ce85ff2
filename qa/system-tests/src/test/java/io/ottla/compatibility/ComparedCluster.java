package io.ottla.compatibility;

import io.ottla.system.matrix.RawKafkaClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.awaitility.Awaitility;

/**
 * Sends raw requests to the right broker of Kafka or Ottla, and repeats them while the broker is
 * not ready to answer. The cluster has one topic, with two partitions. Thread-safe.
 */
final class ComparedCluster implements AutoCloseable {
  static final String TOPIC = "compared";

  private static final Set<Errors> NOT_READY =
      Set.of(
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          Errors.COORDINATOR_NOT_AVAILABLE,
          Errors.NOT_COORDINATOR,
          Errors.CONCURRENT_TRANSACTIONS,
          Errors.LEADER_NOT_AVAILABLE,
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.NOT_ENOUGH_REPLICAS,
          Errors.UNKNOWN_TOPIC_OR_PARTITION);

  private final int bootstrapPort;
  private final Uuid topicId;
  private final Map<Integer, Queue<RawKafkaClient>> idleByPort = new ConcurrentHashMap<>();
  private final Queue<RawKafkaClient> connections = new ConcurrentLinkedQueue<>();

  private ComparedCluster(int bootstrapPort, Uuid topicId) {
    this.bootstrapPort = bootstrapPort;
    this.topicId = topicId;
  }

  /** Creates the topic, and waits until it has a leader. */
  static ComparedCluster open(String bootstrapServers)
      throws ExecutionException, InterruptedException {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers))) {
      var topic = new NewTopic(TOPIC, Optional.of(2), Optional.empty());
      var cluster =
          new ComparedCluster(
              Integer.parseInt(bootstrapServers.substring(bootstrapServers.lastIndexOf(':') + 1)),
              admin.createTopics(List.of(topic)).topicId(TOPIC).get());
      cluster.findLeader();
      return cluster;
    }
  }

  /** Returns the names of the errors in a response, or {@code NONE}. */
  static String errorOf(AbstractResponse response) {
    String errors =
        response.errorCounts().keySet().stream()
            .filter(error -> error != Errors.NONE)
            .map(Errors::name)
            .sorted()
            .collect(Collectors.joining(" and "));
    return errors.isEmpty() ? Errors.NONE.name() : errors;
  }

  /** Returns the first value that meets the condition. */
  static <T> T await(Supplier<T> supplier, Predicate<T> condition) {
    return Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .until(supplier::get, condition);
  }

  Uuid topicId() {
    return topicId;
  }

  AbstractResponse sendToGroup(String group, int version, ApiMessage request) {
    return send(() -> findCoordinator(CoordinatorType.GROUP, group), version, request);
  }

  AbstractResponse sendToTransaction(String transactionalId, int version, ApiMessage request) {
    return send(
        () -> findCoordinator(CoordinatorType.TRANSACTION, transactionalId), version, request);
  }

  /** Sends a request to the leader of partition 0. */
  AbstractResponse sendToLeader(int version, ApiMessage request) {
    return send(this::findLeader, version, request);
  }

  private int findCoordinator(CoordinatorType type, String key) {
    var request = new FindCoordinatorRequestData().setKeyType(type.id()).setKey(key);
    return ((FindCoordinatorResponseData) send(() -> bootstrapPort, 3, request).data()).port();
  }

  private int findLeader() {
    var request = new MetadataRequest.Builder(List.of(TOPIC), false).build((short) 12).data();
    var metadata = (MetadataResponse) send(() -> bootstrapPort, 12, request);
    int leader =
        metadata.data().topics().find(TOPIC).partitions().stream()
            .filter(partition -> partition.partitionIndex() == 0)
            .findFirst()
            .orElseThrow()
            .leaderId();
    return metadata.data().brokers().find(leader).port();
  }

  private AbstractResponse send(IntSupplier port, int version, ApiMessage request) {
    return await(
        () -> sendOnce(port.getAsInt(), version, request),
        response -> response.errorCounts().keySet().stream().noneMatch(NOT_READY::contains));
  }

  private AbstractResponse sendOnce(int port, int version, ApiMessage request) {
    Queue<RawKafkaClient> idle =
        idleByPort.computeIfAbsent(port, _ -> new ConcurrentLinkedQueue<>());
    try {
      RawKafkaClient connection = idle.poll();
      if (connection == null) {
        connection = RawKafkaClient.connect(port);
        connections.add(connection);
      }
      AbstractResponse response = connection.send(version, request);
      idle.add(connection);
      return response;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Closes all connections, including those of requests that are still waiting. */
  @Override
  public void close() throws IOException {
    for (RawKafkaClient connection : connections) {
      connection.close();
    }
  }
}
