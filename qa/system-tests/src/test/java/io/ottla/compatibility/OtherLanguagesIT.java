package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests Kafka clients for Python, JavaScript and Go. */
class OtherLanguagesIT {
  private static final int RECORDS = 500;

  private static final String COMPACTED_TOPIC = "compacted";
  private static final int KEYS = 10;
  private static final int UPDATES_PER_KEY = 100;

  private static KafkaCluster cluster;

  @TempDir private static Path directory;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(directory);
    populateCompactedTopic();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  static Stream<ReferenceClient> clients() {
    return Stream.of(
        ReferenceClient.python("librdkafka"),
        ReferenceClient.confluentKafka(),
        ReferenceClient.python("kafka_python"),
        ReferenceClient.node("kafkajs"),
        ReferenceClient.node("platformatic"));
  }

  @ParameterizedTest
  @MethodSource("clients")
  void groupConsumesEachRecordOnce(ReferenceClient client)
      throws IOException, InterruptedException {
    String servers = cluster.bootstrapServers();
    String topic = "by-" + client.name();
    cluster.createTopic(topic, 3);

    String group = "group-of-" + client.name();
    client.run("produce", servers, topic, Integer.toString(RECORDS));
    String firstOutput = client.run("consume", servers, topic, group);
    client.run("produce", servers, topic, "1");
    String secondOutput = client.run("consume", servers, topic, group);

    assertThat(firstOutput.lines())
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, RECORDS).mapToObj(i -> "k%1$d v%1$d h%1$d".formatted(i)).toList());
    assertThat(secondOutput.strip()).isEqualTo("k0 v0 h0");
  }

  @Test
  void currentLibrdkafkaListsTopicsAndSubscribesByPattern()
      throws IOException, InterruptedException {
    ReferenceClient client = ReferenceClient.confluentKafka();
    String servers = cluster.bootstrapServers();
    cluster.createTopic("matched-1", 2);
    client.run("produce", servers, "matched-1", "1");

    assertThat(client.run("topics", servers).lines())
        .contains("matched-1 2", COMPACTED_TOPIC + " 1");
    assertThat(client.run("consume", servers, "^matched-.*", "by-pattern").lines())
        .containsExactly("k0 v0 h0");
  }

  /** In both cases kafkajs commits -2, the sentinel for the earliest offset. */
  @Test
  void kafkajsResumesAtLogStartAfterOutOfRangeOffsetOrReset()
      throws IOException, InterruptedException {
    ReferenceClient client = ReferenceClient.node("kafkajs");
    String servers = cluster.bootstrapServers();
    cluster.createTopic("trimmed", 1);
    client.run("produce", servers, "trimmed", "10");
    List<String> retained = List.of("k6 v6 h6", "k7 v7 h7", "k8 v8 h8", "k9 v9 h9");

    for (String step : List.of("lag", "rewind")) {
      client.run(step, servers, "trimmed", "slow");
      String output = client.run("consume", servers, "trimmed", "slow");

      assertThat(output.lines().filter(line -> line.startsWith("k"))).as(step).isEqualTo(retained);
    }
  }

  /** Updates a few keys repeatedly. The segments are small, so most of them are compacted soon. */
  private static void populateCompactedTopic() throws IOException, InterruptedException {
    var topic = Api.object().put("name", COMPACTED_TOPIC).put("partitions", 1);
    topic.put("cleanup_policy", "compact").put("segment_bytes", 1024);
    // kafkajs supports only gzip without an additional codec package.
    cluster.api().post("/topic", topic.put("compression", "gzip")).expect(201);
    for (int update = 0; update < UPDATES_PER_KEY; update++) {
      var request = Api.object().put("topic", COMPACTED_TOPIC);
      var events = request.putArray("events");
      for (int key = 0; key < KEYS; key++) {
        var event = events.addObject().put("key", "k" + key).put("value_text", "v" + update);
        event.putObject("headers").put("h", "h" + key);
      }
      cluster.api().post("/events", request).expect(201);
    }
  }

  @ParameterizedTest
  @MethodSource("clients")
  void clientReadsCompactedTopicToEnd(ReferenceClient client)
      throws IOException, InterruptedException {
    Awaitility.await()
        .until(() -> {
          var events = cluster.api().get("/events?partition=0&offset=0&topic=" + COMPACTED_TOPIC);
          return events.expect(200).required("events").get(0).required("offset").asLong() > 0;
        });

    List<String> consumed =
        client
            .run("consume", cluster.bootstrapServers(), COMPACTED_TOPIC, "newest-" + client.name())
            .lines()
            .toList();

    Map<String, String> latestByKey = new HashMap<>();
    consumed.forEach(line -> latestByKey.put(line.split(" ", 2)[0], line));
    assertThat(consumed).hasSizeBetween(KEYS, KEYS * UPDATES_PER_KEY - 1);
    assertThat(latestByKey)
        .isEqualTo(
            IntStream.range(0, KEYS)
                .boxed()
                .collect(
                    Collectors.toMap(
                        key -> "k" + key,
                        key -> "k%1$d v%2$d h%1$d".formatted(key, UPDATES_PER_KEY - 1))));
  }

  @Test
  void rejectsCommitFromMemberWhoseSessionExpired() throws IOException, InterruptedException {
    String servers = cluster.bootstrapServers();
    cluster.createTopic("late", 1);
    ReferenceClient.python("librdkafka").run("produce", servers, "late", "10");
    Process zombie =
        ReferenceClient.python("kafka_python").start("late", servers, "late", "zombies");
    BufferedReader output = zombie.inputReader();
    assertThat(output.readLine()).isEqualTo("read");
    signal("STOP", zombie);

    // The group rebalances once the stopped member's session expires.
    String consumed =
        ReferenceClient.python("librdkafka").run("consume", servers, "late", "zombies");
    assertThat(consumed.lines()).hasSize(10);
    signal("CONT", zombie);
    zombie.outputWriter().append('\n').flush();

    assertThat(output.readLine()).isEqualTo("CommitFailedError");
    var offsets = cluster.api().get("/offset?topic=late&group=zombies").expect(200);
    assertThat(offsets.required("partitions").get(0).required("committed").asLong()).isEqualTo(10);
  }

  private static void signal(String name, Process process)
      throws IOException, InterruptedException {
    int exitCode = new ProcessBuilder("kill", "-" + name, "" + process.pid()).start().waitFor();
    assertThat(exitCode).isZero();
  }

  @Test
  void librdkafkaCommitsAndAbortsWithOlderTransactionProtocol()
      throws IOException, InterruptedException {
    cluster.createTopic("transacted", 1);
    ReferenceClient.python("librdkafka").run("transact", cluster.bootstrapServers());
    assertThat(
            cluster
                .api()
                .get("/events?topic=transacted&partition=0&offset=0")
                .expect(200)
                .findValuesAsString("value"))
        .containsExactly("1", "3");
    assertThat(
            cluster
                .api()
                .get("/offset?group=transacted")
                .expect(200)
                .findValuesAsString("committed"))
        .containsExactly("3");
  }

  @Test
  void saramaSendsABacklogInLargeRequests() throws IOException, InterruptedException {
    cluster.createTopic("backlog", 72);

    String offsets =
        ReferenceClient.sarama().run("backlog", cluster.bootstrapServers(), "backlog", "72");

    assertThat(offsets.lines()).hasSize(72).containsOnly("0");
  }

  @Test
  void saramaSkipsAbortedRecordsBetweenOthers() throws Exception {
    createTopicThatEndsWithAbortedRecords("gap");
    cluster.api().post("/events", Api.object().put("topic", "gap").put("value", 2)).expect(201);

    String values = ReferenceClient.sarama().run("read", cluster.bootstrapServers(), "gap", "2");

    assertThat(values.lines()).containsExactly("1", "2");
  }

  /** Its values are 1, and then 0 in each of three aborted batches. */
  private static void createTopicThatEndsWithAbortedRecords(String name) throws Exception {
    cluster.createTopic(name, 1);
    cluster.api().post("/events", Api.object().put("topic", name).put("value", 1)).expect(201);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", cluster.bootstrapServers(), "transactional.id", name);
    try (var producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int i = 0; i < 3; i++) {
        producer.send(new ProducerRecord<>(name, new byte[] {'0'})).get();
      }
      producer.abortTransaction();
    }
  }

  @ParameterizedTest
  @MethodSource("clients")
  void clientAdvancesPastAbortedRecordsAtEndOfPartition(ReferenceClient client) throws Exception {
    String name = "aborted-" + client.name();
    createTopicThatEndsWithAbortedRecords(name);

    Process consumer = client.start("follow", cluster.bootstrapServers(), name, name);
    try {
      Awaitility.await()
          .untilAsserted(() ->
              assertThat(
                      cluster
                          .api()
                          .get("/offset?group=" + name)
                          .body()
                          .findValuesAsString("committed"))
                  .containsExactly("4"));
      cluster.api().post("/events", Api.object().put("topic", name).put("value", 2)).expect(201);

      // Debian's kafka-python supports only read_uncommitted.
      List<String> expected =
          client.name().equals("kafka_python")
              ? List.of("1", "0", "0", "0", "2")
              : List.of("1", "2");
      assertThat(consumer.inputReader().lines().limit(expected.size())).isEqualTo(expected);
    } finally {
      consumer.destroyForcibly().waitFor();
    }
  }
}
