package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.Api.Reply;
import io.ottla.state.limit.StateKind;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Makes the neighbor's token hold as much as it can of the state that the features depend on. */
final class StateFiller {
  /** The name of a topic with one partition in each data group, and of its queue. */
  private static final String NAME = "neighbor-load";

  private static final int THREADS = 2 * MatrixServer.BROKERS;
  private static final int BATCH_EVENTS = 1_000;
  private static final int REQUESTS_PER_STEP = 20;
  private static final int MAX_ROUNDS = 500;

  private final MatrixServer server;
  private final Caller neighbor;
  private final TestQueue queue;

  private interface Step {
    void run(int partition) throws Exception;
  }

  StateFiller(MatrixServer server) {
    this.server = server;
    this.neighbor = server.neighbor();
    this.queue = new TestQueue(neighbor, NAME);
  }

  void fill() throws Exception {
    server
        .admin()
        .ok("POST /topic {'name':'%s','partitions':%d}".formatted(NAME, MatrixServer.BROKERS));
    queue.create();
    fill(StateKind.QUEUE_STATE, this::createDeadLetters);
    fill(StateKind.SCHEDULED_EVENTS, this::scheduleEvents);
    fill(StateKind.PENDING_OFFSETS, this::addPendingOffsets);
    fill(StateKind.TRANSACTIONAL_IDS, index -> createTransactionalIds(index + 1));
  }

  /** Repeats the step until usage is high in all data groups, and has stopped growing. */
  private void fill(StateKind kind, Step step) throws Exception {
    long previousBytes = 0;
    for (int round = 0; round < MAX_ROUNDS; round++) {
      runConcurrently(step);
      List<JsonNode> groups = server.usage(kind);
      assertThat(groups).as("%s", kind).allMatch(usage -> usedFraction(usage) <= 1);
      long usedBytes = groups.stream().mapToLong(usage -> usage.required("used").asLong()).sum();
      if (usedBytes <= previousBytes
          && groups.stream().allMatch(usage -> usedFraction(usage) > 0.6)) {
        return;
      }
      previousBytes = usedBytes;
    }
    throw new AssertionError("%s did not reach its limit: %s".formatted(kind, server.usage(kind)));
  }

  private static double usedFraction(JsonNode usage) {
    return usage.required("used").asDouble() / usage.required("limit").asDouble();
  }

  private static void runConcurrently(Step step) throws Exception {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> results = new ArrayList<>();
      for (int thread = 0; thread < THREADS; thread++) {
        int partition = thread % MatrixServer.BROKERS;
        results.add(
            executor.submit(() -> {
              step.run(partition);
              return null;
            }));
      }
      for (Future<?> result : results) {
        result.get();
      }
    }
  }

  /** Gives each dead letter its own long reason, which is the fastest way to use queue state. */
  private void createDeadLetters(int partition) throws Exception {
    neighbor.ok(publishRequest(partition, REQUESTS_PER_STEP, event -> event));
    for (JsonNode event : queue.take(REQUESTS_PER_STEP, 20_000).required("events")) {
      String lease = event.required("lease").asString();
      queue.acknowledge(Api.object().put("reject", lease).put("reason", uniqueName().repeat(4)));
    }
  }

  private void scheduleEvents(int partition) throws Exception {
    Reply reply =
        neighbor.send(
            publishRequest(
                partition,
                BATCH_EVENTS,
                event -> event.put("delay_ms", MatrixServer.LONGER_THAN_TEST_MS)));
    if (reply.status() != 201) {
      assertProblem(reply, 429, "too_many_delayed");
    }
  }

  /** Leaves a transaction open. Its offset commits fail once the limit is reached. */
  private void addPendingOffsets(int partition) throws Exception {
    var offset =
        new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
            .setPartitionIndex(partition)
            .setCommittedMetadata("m".repeat(4_000));
    var topic =
        new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
            .setName(NAME)
            .setPartitions(List.of(offset));
    String id = uniqueName();
    try (RawKafkaClient kafka = neighbor.connectToBroker(server.coordinatorOf(id))) {
      InitProducerIdResponseData producer = kafka.initProducerId(id);
      var request =
          new TxnOffsetCommitRequestData()
              .setTransactionalId(id)
              .setProducerId(producer.producerId())
              .setProducerEpoch(producer.producerEpoch())
              .setTopics(List.of(topic));
      for (int i = 0; i < REQUESTS_PER_STEP; i++) {
        kafka.send(5, request.setGroupId(uniqueName()));
      }
    }
  }

  /** Sends random ids to one broker, which creates those that it coordinates. */
  private void createTransactionalIds(int broker) throws Exception {
    try (RawKafkaClient kafka = neighbor.connectToBroker(broker)) {
      for (int i = 0; i < REQUESTS_PER_STEP; i++) {
        assertThat(Errors.forCode(kafka.initProducerId(uniqueName().repeat(5)).errorCode()))
            .isIn(Errors.NONE, Errors.NOT_COORDINATOR);
      }
    }
  }

  private static String publishRequest(
      int partition, int count, Function<ObjectNode, ObjectNode> addFields) {
    ObjectNode request = Api.object().put("topic", NAME);
    ArrayNode events = request.putArray("events");
    for (int i = 0; i < count; i++) {
      events.add(addFields.apply(Api.object().put("partition", partition).put("value", 0)));
    }
    return "POST /events " + request;
  }

  private static String uniqueName() {
    return "neighbor-" + UUID.randomUUID();
  }
}
