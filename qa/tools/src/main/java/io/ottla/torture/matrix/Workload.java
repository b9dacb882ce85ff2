package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The topics of a case and the clients that write to them. A background publisher uses all four
 * nodes, including the faulty one, and retries with event ids. Confined to the thread of the case.
 */
final class Workload implements AutoCloseable {
  /** Receives small events throughout the case. */
  static final String LIVE_TOPIC = "live";

  /** Enough for each data group to have a partition, also after a split. */
  static final int PARTITIONS = 6;

  /** Has one offloaded segment in each partition, followed by one local event. */
  static final String HISTORY_TOPIC = "history";

  static final int OFFLOADED_EVENTS_PER_PARTITION = 2;

  /** The events of the history topic that are only in the bucket. */
  static final List<Ledger.Position> OFFLOADED_EVENTS =
      IntStream.range(0, PARTITIONS * OFFLOADED_EVENTS_PER_PARTITION)
          .mapToObj(i -> new Ledger.Position(i % PARTITIONS, i / PARTITIONS))
          .toList();

  private static final int HISTORY_EVENT_BYTES = 64 << 10;
  private static final int REPLICAS = 3;

  static final int BULK_BYTES = 24 << 20;
  static final int SEGMENT_BYTES = 1 << 20;

  /** Gives reassignments and rebuilds data to copy. It does not change during the operation. */
  private static final String BULK_TOPIC = "bulk";

  private static final int BULK_EVENT_BYTES = 512 << 10;

  /** Has one partition, whose event ids fill the limit of its data group. */
  private static final String IDS_TOPIC = "ids";

  private static final int IDS = 160_000;
  private static final int IDS_PER_BATCH = 10_000;

  /**
   * Each Kafka client bootstraps from a random node, so several are needed to try the faulty one.
   */
  private static final int KAFKA_CLIENTS = 6;

  private static final int KAFKA_REQUEST_TIMEOUT_MILLIS = 5_000;
  private static final Duration THINK_TIME = Duration.ofMillis(200);

  private final Deployment deployment;
  private final Ledger ledger;
  private final AtomicInteger eventCount = new AtomicInteger();
  private final List<Api> publisherClients = new ArrayList<>();
  private final FutureTask<Void> publisher = new FutureTask<>(this::publishUntilCancelled);

  Workload(Deployment deployment, Ledger ledger) {
    this.deployment = deployment;
    this.ledger = ledger;
  }

  /** Creates the cluster and the live topic. */
  void createCluster(int brokers) throws IOException, InterruptedException {
    deployment.create(
        "/cluster",
        Api.object()
            .put("name", Deployment.CLUSTER)
            .put("num_brokers", brokers)
            .put("kafka_port", Deployment.KAFKA_PORT));
    createTopic(LIVE_TOPIC, PARTITIONS);
  }

  void fillBulkTopic() throws IOException, InterruptedException {
    createTopic(BULK_TOPIC, PARTITIONS);
    fill(BULK_TOPIC, BULK_BYTES / BULK_EVENT_BYTES, BULK_EVENT_BYTES);
  }

  /** Publishes events to the partitions in turn. */
  private void fill(String topic, int count, int eventBytes)
      throws IOException, InterruptedException {
    String padding = " ".repeat(eventBytes);
    for (int i = 0; i < count; i++) {
      ObjectNode event = newEvent(topic, i % PARTITIONS, padding);
      deployment.await("an event is stored in " + topic, node -> publish(node, event));
    }
  }

  /** Fills the history topic, and waits until all replicas have offloaded their closed segment. */
  void offloadHistory() throws IOException, InterruptedException {
    ObjectNode topic = newTopic(HISTORY_TOPIC, PARTITIONS);
    topic.put(
        "segment_bytes",
        OFFLOADED_EVENTS_PER_PARTITION * HISTORY_EVENT_BYTES + HISTORY_EVENT_BYTES / 2);
    topic.putObject("configs").put("remote.storage.enable", true).put("local.retention.ms", 1);
    deployment.create("/topic", topic);
    fill(HISTORY_TOPIC, PARTITIONS * (OFFLOADED_EVENTS_PER_PARTITION + 1), HISTORY_EVENT_BYTES);
    deployment.await(
        "the history is offloaded",
        node -> {
          List<JsonNode> sizes =
              node.get("/topic/" + HISTORY_TOPIC).expect(200).findValues("remote_bytes");
          if (sizes.size() < PARTITIONS * REPLICAS
              || sizes.stream().anyMatch(size -> size.asLong() == 0)) {
            throw new IOException("the replicas have these remote_bytes: " + sizes);
          }
          return sizes;
        });
  }

  /** Waits until the bucket has the only copy of the offloaded events, two checkpoints later. */
  void awaitOffloadedFilesDeleted() throws IOException, InterruptedException {
    for (int id : Deployment.NODES) {
      Await.until(
          "node " + id + " has deleted the offloaded files",
          () -> {
            if (deployment.disk(id).hasFirstSegment(HISTORY_TOPIC)) {
              throw new IOException("they still exist");
            }
            return id;
          });
    }
  }

  /** Requires that the read of a history event gets an error, and not the events after it. */
  void requireUnavailable(Ledger.Position event) throws IOException, InterruptedException {
    String path =
        "/events?topic=%s&partition=%s&offset=%s"
            .formatted(HISTORY_TOPIC, event.partition(), event.offset());
    for (int id : deployment.healthyNodes()) {
      Backups.requireProblem(deployment.api(id).get(path), "bucket_unavailable");
    }
  }

  void writeLargeEvent(int eventBytes) throws IOException, InterruptedException {
    fill(LIVE_TOPIC, 1, eventBytes);
  }

  void startPublisher() {
    for (int id : Deployment.NODES) {
      publisherClients.add(deployment.newClient(id, deployment.tokens().user()));
    }
    Thread.ofVirtual().name("publisher").start(publisher);
  }

  /** Fills one data group with event ids. */
  void fillIdWindow() throws IOException, InterruptedException {
    deployment.create("/topic", newTopic(IDS_TOPIC, 1));
    for (int first = 0; first < IDS; first += IDS_PER_BATCH) {
      ObjectNode batch = Api.object().put("topic", IDS_TOPIC);
      ArrayNode events = batch.putArray("events");
      for (int i = first; i < first + IDS_PER_BATCH; i++) {
        events.addObject().put("id", Integer.toString(i)).put("value", 0);
      }
      deployment.await(
          "the initial ids are stored", node -> node.post("/events", batch).expect(201));
    }
  }

  void createTopic(String name, int partitions) throws IOException, InterruptedException {
    deployment.create("/topic", newTopic(name, partitions));
  }

  private static ObjectNode newTopic(String name, int partitions) {
    return Api.object()
        .put("name", name)
        .put("partitions", partitions)
        .put("compression", "none")
        .put("segment_bytes", SEGMENT_BYTES);
  }

  private ObjectNode newEvent(String topic, int partition, String padding) {
    String id = "http-" + eventCount.incrementAndGet();
    return Api.object()
        .put("topic", topic)
        .put("partition", partition)
        .put("id", id)
        .put("value", id + padding);
  }

  private JsonNode publish(Api node, ObjectNode event) throws IOException, InterruptedException {
    Api.Reply reply = node.post("/events", event);
    JsonNode response = reply.status() == 200 ? reply.body() : reply.expect(201);
    ledger.acknowledge(
        event.required("topic").asString(),
        event.required("value").asString(),
        new Ledger.Position(
            response.required("partition").asInt(), response.required("offset").asLong()));
    return response;
  }

  private Void publishUntilCancelled() throws InterruptedException {
    int node = 1;
    int partition = 0;
    ObjectNode event = newEvent(LIVE_TOPIC, partition, "");
    while (true) {
      try {
        publish(publisherClients.get(node - 1), event);
        partition = (partition + 1) % PARTITIONS;
        event = newEvent(LIVE_TOPIC, partition, "");
      } catch (IOException e) {
        // The same event goes to the next node.
      }
      node = node % Deployment.NODES.size() + 1;
      Thread.sleep(THINK_TIME);
    }
  }

  /** Writes to every partition of a topic through one node, with a new client and no retries. */
  void writeWithHttp(int node, String topic) throws IOException, InterruptedException {
    try (Api client = deployment.newClient(node, deployment.tokens().user())) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        publish(client, newEvent(topic, partition, ""));
      }
    }
  }

  /** Writes to every partition with new Kafka clients, relying only on their own retries. */
  void writeWithKafka() throws IOException, InterruptedException {
    Callable<Void> client = this::writeWithOneKafkaClient;
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Void> result : executor.invokeAll(Collections.nCopies(KAFKA_CLIENTS, client))) {
        result.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a new Kafka client could not write: " + e.getCause(), e);
    }
  }

  private Void writeWithOneKafkaClient() throws ExecutionException, InterruptedException {
    KafkaProducer<String, String> producer =
        newProducer(Deployment.NODES, deployment.tokens().user());
    try {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        String value = "kafka-" + eventCount.incrementAndGet();
        String json = '"' + value + '"';
        long offset =
            producer.send(new ProducerRecord<>(LIVE_TOPIC, partition, null, json)).get().offset();
        ledger.acknowledge(LIVE_TOPIC, value, new Ledger.Position(partition, offset));
      }
    } finally {
      producer.close(Duration.ZERO);
    }
    return null;
  }

  /** Throws unless a node fails the SASL authentication of a token. */
  void requireKafkaRejects(int node, String token) throws IOException {
    try (KafkaProducer<String, String> producer = newProducer(List.of(node), token)) {
      producer.partitionsFor(LIVE_TOPIC);
      throw new IOException("node " + node + " accepts the token from a Kafka client");
    } catch (SaslAuthenticationException expected) {
      // The token was rejected.
    } catch (KafkaException e) {
      throw new IOException(e);
    }
  }

  private KafkaProducer<String, String> newProducer(List<Integer> nodes, String token) {
    return new KafkaProducer<>(
        kafkaSettings(nodes, token), new StringSerializer(), new StringSerializer());
  }

  private Map<String, Object> kafkaSettings(List<Integer> nodes, String token) {
    String login =
        "%s required username=\"user\" password=\"%s\";"
            .formatted(PlainLoginModule.class.getName(), token);
    return Map.of(
        "bootstrap.servers",
        deployment.bootstrapServers(nodes),
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        login,
        "request.timeout.ms",
        KAFKA_REQUEST_TIMEOUT_MILLIS,
        "socket.connection.setup.timeout.ms",
        KAFKA_REQUEST_TIMEOUT_MILLIS);
  }

  void stopPublisher() throws IOException {
    if (!publisher.cancel(true)) {
      throw new IOException("the background publisher failed: " + publisher.exceptionNow());
    }
  }

  @Override
  public void close() {
    publisher.cancel(true);
    publisherClients.forEach(Api::close);
  }
}
