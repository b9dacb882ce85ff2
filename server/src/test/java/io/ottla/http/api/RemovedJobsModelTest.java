package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Crosses every operation that removes jobs with each kind of queue, with and without an open
 * transaction, on random jobs. The model is the state of each job, by offset.
 *
 * <p>Invariants: each acknowledged job is in exactly one counter. Without force, an operation is
 * refused if and only if it would remove unfinished jobs or dead letters, and then changes nothing.
 * With force, these jobs are counted and logged.
 */
@Tag("merge")
class RemovedJobsModelTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static KafkaServer kafkaServer;
  private static BrokerPorts ports;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  private final List<State> jobs = new ArrayList<>();
  private Kind kind;

  enum Kind {
    QUEUE("/queue", ""),
    SCANNED_QUEUE("/queue", ",'order':'key','filter':'value > 0'"),
    WEBHOOK("/webhook", ",'url':'http://127.0.0.1:1'");

    final String path;
    final String settings;

    Kind(String path, String settings) {
      this.path = path;
      this.settings = settings;
    }
  }

  enum Operation {
    DELETE_TOPIC,
    DELETE_EVENTS,
    SHORTEN_RETENTION,
    LOWER_SIZE_LIMIT,
    REMOVE_TOPIC,
    DELETE_QUEUE,
    MOVE_START,
    DELETE_CLUSTER
  }

  private enum State {
    UNFINISHED("ready in_flight scheduled retrying blocked unscanned"),
    DEAD("dead"),
    ACCEPTED("accepted"),
    EXPIRED("expired"),
    DISCARDED("discarded"),
    OTHER("cancelled aborted dropped filtered filter_errors");

    final String counters;

    State(String counters) {
      this.counters = counters;
    }
  }

  @BeforeAll
  static void startClients() {
    kafkaServer = TestKafkaServers.start(deployment.services(), /* autoCreateTopics= */ false);
    ports = BrokerPorts.start(deployment.deployment(), kafkaServer::listen);
    Api api = deployment.api();
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1,\"kafka_port\":0}").ok(201);
    api.post("/topic", "{\"name\":\"other\",\"partitions\":1}").ok(201);
    String address =
        await()
            .until(() -> api.get("/cluster/c1").ok(200).get("kafka_address"), JsonNode::isString)
            .asString();
    admin = Admin.create(KafkaClients.config(address));
    producer =
        new KafkaProducer<>(
            KafkaClients.config(address, Map.of("transactional.id", "model")),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
  }

  @AfterAll
  static void closeClients() {
    producer.close();
    admin.close();
    ports.close();
    kafkaServer.close();
  }

  static Stream<Arguments> cases() {
    List<Arguments> cases = new ArrayList<>();
    for (Operation operation : Operation.values()) {
      for (Kind kind : Kind.values()) {
        if (operation != Operation.MOVE_START || kind != Kind.WEBHOOK) {
          cases.add(Arguments.of(operation, kind, false, Seeds.current() + cases.size()));
          cases.add(Arguments.of(operation, kind, true, Seeds.current() + cases.size()));
        }
      }
    }
    return cases.stream();
  }

  @ParameterizedTest(name = "{0} {1} transaction={2} seed={3}")
  @MethodSource("cases")
  void unfinishedJobsAreRemovedOnlyByForce(
      Operation operation, Kind queueKind, boolean hasOpenTransaction, long seed) throws Exception {
    Random random = new Random(new Random(seed).nextLong());
    createQueue(queueKind);
    addRandomJobs(random);
    if (operation == Operation.DELETE_CLUSTER) {
      publish(0); // The other cases need the cluster.
    }
    int stableOffset = jobs.size();
    try {
      if (hasOpenTransaction) {
        addJobsBehindOpenTransaction(random);
      }
      assertCounters();
      int endOffset =
          switch (operation) {
            case DELETE_EVENTS -> random.nextInt(stableOffset + 1);
            case MOVE_START -> random.nextInt(jobs.size() + 1);
            default -> jobs.size();
          };

      check(operation, endOffset);
    } finally {
      if (hasOpenTransaction) {
        producer.abortTransaction();
      }
      queue.send("DELETE", "/queue/$?force=true", "");
    }
  }

  private void createQueue(Kind queueKind) {
    kind = queueKind;
    queue
        .send("POST", kind.path, "{'name':'$','topics':['$','other']" + kind.settings + "}")
        .ok(201);
    if (kind == Kind.WEBHOOK) {
      queue.send("PATCH", "/webhook/$", "{'paused':true}").ok(200);
    }
  }

  /** Publishes jobs, some of them delayed, and lets a worker take some or all of the others. */
  private void addRandomJobs(Random random) {
    int dueCount = 0;
    for (int remaining = random.nextInt(6); remaining > 0; remaining--) {
      int delayMs = random.nextInt(5) == 0 ? 400_000 : 0;
      publish(delayMs);
      dueCount += delayMs == 0 ? 1 : 0;
    }
    int takeCount = random.nextBoolean() ? dueCount : random.nextInt(dueCount + 1);
    for (int i = 0; i < takeCount && kind != Kind.WEBHOOK; i++) {
      JsonNode taken = queue.send("POST", "/queue/$/take", "{'wait_ms':50000}").ok(200);
      State state =
          List.of(State.ACCEPTED, State.ACCEPTED, State.DEAD, State.UNFINISHED)
              .get(random.nextInt(4));
      if (state != State.UNFINISHED) {
        String type = state == State.ACCEPTED ? "accept" : "reject";
        queue.send("POST", "/queue/$/ack", "{'%s':%s}".formatted(type, taken.get("lease"))).ok(200);
        jobs.set(taken.at("/events/0/offset").asInt(), state);
      }
    }
  }

  private void publish(int delayMs) {
    queue.publish("{'key':'k%d','value':1,'delay_ms':%d}".formatted(jobs.size(), delayMs));
    jobs.add(State.UNFINISHED);
  }

  private void addJobsBehindOpenTransaction(Random random) throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(queue.name(), "1")).get();
    jobs.add(State.UNFINISHED);
    for (int remaining = random.nextInt(3); remaining > 0; remaining--) {
      publish(random.nextBoolean() ? 400_000 : 0);
    }
    assertThat(queue.get("/queue/$").get("status").asString()).isNotEqualTo("ok");
  }

  @Test
  void dryRunOfAnAbortLeavesTheTransactionOpen() throws Exception {
    var config =
        KafkaClients.config(
            queue.get("/cluster/c1").get("kafka_address").asString(),
            Map.of("transactional.id", queue.name()));
    try (var aborted =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      aborted.initTransactions();
      aborted.beginTransaction();
      aborted.send(new ProducerRecord<>(queue.name(), "1")).get();

      PlanAssertions.assertPredicts(
          "abortTransaction",
          query -> queue.send("DELETE", "/transaction/$?" + query, "").text(),
          () -> queue.get("/transaction").findValuesAsString("transactional_id"),
          "data_deleted=1");

      queue.send("DELETE", "/transaction/$?dry_run=true", "").problem(404, "transaction_not_found");
    }
  }

  /** Checks an operation that removes the jobs below an offset. */
  private void check(Operation operation, int endOffset) throws Exception {
    List<State> removed = jobs.subList(0, endOffset);
    // Retention waits for the unfinished jobs of a queue, and a size limit for all recent jobs.
    boolean sparesAll = operation == Operation.LOWER_SIZE_LIMIT;
    boolean sparesUnfinished =
        sparesAll || (operation == Operation.SHORTEN_RETENTION && kind != Kind.WEBHOOK);
    int unfinished = sparesUnfinished ? 0 : Collections.frequency(removed, State.UNFINISHED);
    int dead = sparesAll ? 0 : Collections.frequency(removed, State.DEAD);
    if (unfinished + dead > 0) {
      assertRefused(
          operation,
          endOffset,
          mention(unfinished, "unfinished job") + mention(dead, "dead letter"));
      assertCounters();
    }
    if (operation == Operation.MOVE_START && unfinished + dead == 0) {
      sendOverKafka(operation, endOffset).get();
      removed.clear(); // A reset forgets the finished jobs, and repeats those after the offset.
      jobs.replaceAll(_ -> State.UNFINISHED);
      assertCounters();
    }
    if (operation != Operation.MOVE_START && operation != Operation.DELETE_CLUSTER) {
      Api.Response response = sendOverHttp(operation, endOffset, unfinished + dead > 0);
      assertThat(response.status()).as(response.text()).isIn(200, 204);
      assertOutcome(operation, removed, unfinished + dead);
    }
  }

  /** Returns a lookahead for a message that has the count, or does not mention what is absent. */
  private static String mention(int count, String noun) {
    return count > 0 ? "(?=.* %d %s)".formatted(count, noun) : "(?!.*\\d %s)".formatted(noun);
  }

  private void assertRefused(Operation operation, int endOffset, String counts) {
    String message = counts + ".*force.*";
    if (operation != Operation.MOVE_START) {
      JsonNode problem =
          sendOverHttp(operation, endOffset, false).problem(409, "data_loss_not_allowed");
      assertThat(problem.get("detail").asString()).matches(message).contains(queue.name());
    }
    for (String yaml : manifestsOf(operation)) {
      JsonNode problem =
          queue
              .send("POST", "/manifest", "{'yaml':'" + yaml + "'}")
              .problem(409, "data_loss_not_allowed");
      assertThat(problem.get("detail").asString()).matches(message);
    }
    boolean isForShareGroups =
        operation == Operation.DELETE_QUEUE || operation == Operation.REMOVE_TOPIC;
    if (operation != Operation.DELETE_CLUSTER && !(isForShareGroups && kind == Kind.WEBHOOK)) {
      var failure =
          assertThatThrownBy(() -> sendOverKafka(operation, endOffset).get())
              .hasCauseInstanceOf(PolicyViolationException.class);
      if (operation == Operation.DELETE_EVENTS || operation == Operation.DELETE_QUEUE) {
        // Kafka's responses to these requests have no message.
        assertThat(queue.awaitWarning("refused")).anyMatch(warning -> warning.matches(message));
      } else {
        failure.hasMessageMatching(message);
      }
    }
  }

  private void assertOutcome(Operation operation, List<State> removed, int lostCount) {
    State loss =
        operation == Operation.DELETE_TOPIC || operation == Operation.DELETE_EVENTS
            ? State.EXPIRED
            : State.DISCARDED;
    if (operation == Operation.SHORTEN_RETENTION || operation == Operation.LOWER_SIZE_LIMIT) {
      assertCounters(); // The jobs remain until retention deletes their segment.
      return;
    }
    removed.replaceAll(state -> state == State.ACCEPTED ? state : loss);
    if (operation != Operation.DELETE_EVENTS) {
      removed.removeIf(State.ACCEPTED::equals); // That count is a part of the delivery state.
    }
    if (operation != Operation.DELETE_QUEUE) {
      assertCounters();
    }
    if (lostCount > 0) {
      queue.awaitWarning(
          switch (operation) {
            case DELETE_TOPIC -> "expired=" + lostCount;
            case DELETE_EVENTS -> "expiredTotal=" + lostCount;
            default -> "discarded=" + lostCount;
          });
    }
  }

  private Api.Response sendOverHttp(Operation operation, int endOffset, boolean isForced) {
    String force = isForced ? "force=true" : "";
    return switch (operation) {
      case DELETE_TOPIC -> queue.send("DELETE", "/topic/$?" + force, "");
      case DELETE_EVENTS ->
          queue.send("DELETE", "/topic/$/events?partition=0&before=" + endOffset + "&" + force, "");
      case SHORTEN_RETENTION -> queue.send("PATCH", "/topic/$?" + force, "{'retention_ms':500000}");
      case LOWER_SIZE_LIMIT -> queue.send("PATCH", "/topic/$?" + force, "{'retention_bytes':1}");
      case REMOVE_TOPIC -> queue.send("PATCH", kind.path + "/$?" + force, "{'topics':['other']}");
      case DELETE_QUEUE -> queue.send("DELETE", kind.path + "/$?" + force, "");
      case DELETE_CLUSTER -> queue.send("DELETE", "/cluster/c1?" + force, "");
      case MOVE_START -> throw new AssertionError("only Kafka clients can move the start");
    };
  }

  private List<String> manifestsOf(Operation operation) {
    return switch (operation) {
      case SHORTEN_RETENTION -> List.of("topics: [{name: $, retention_ms: 500000}]");
      case LOWER_SIZE_LIMIT -> List.of("topics: [{name: $, retention_bytes: 1}]");
      case REMOVE_TOPIC -> List.of(kind.path.substring(1) + "s: [{name: $, topics: [other]}]");
      default -> List.of();
    };
  }

  private KafkaFuture<Void> sendOverKafka(Operation operation, long endOffset) {
    String name = queue.name();
    var partition = new TopicPartition(name, 0);
    return switch (operation) {
      case DELETE_TOPIC -> admin.deleteTopics(List.of(name)).all();
      case DELETE_EVENTS ->
          admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(endOffset))).all();
      case SHORTEN_RETENTION -> setTopicConfig("retention.ms", "500000");
      case LOWER_SIZE_LIMIT -> setTopicConfig("retention.bytes", "1");
      case REMOVE_TOPIC -> admin.deleteShareGroupOffsets(name, Set.of(name)).all();
      case DELETE_QUEUE -> admin.deleteShareGroups(List.of(name)).all();
      case MOVE_START ->
          admin
              .alterShareGroupOffsets(name, Map.of(partition, endOffset))
              .partitionResult(partition);
      case DELETE_CLUSTER -> throw new AssertionError("Kafka clients cannot delete a cluster");
    };
  }

  private KafkaFuture<Void> setTopicConfig(String name, String value) {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, queue.name());
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    return admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all();
  }

  private void assertCounters() {
    JsonNode description = queue.get("/queue/$");
    Map<State, Integer> expected = new TreeMap<>();
    Map<State, Integer> actual = new TreeMap<>();
    for (State state : State.values()) {
      expected.put(state, Collections.frequency(jobs, state));
      actual.put(
          state,
          Stream.of(state.counters.split(" "))
              .mapToInt(name -> description.get(name).asInt())
              .sum());
    }
    assertThat(actual).as("%s", description).isEqualTo(expected);
  }
}
