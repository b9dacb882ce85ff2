package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Clients in Python and JavaScript. */
class OtherLanguagesIT {
  private static final int RECORDS = 500;

  private static final String COMPACTED = "compacted";
  private static final int KEYS = 10;
  private static final int ROUNDS = 100;

  private static KafkaCluster cluster;

  @TempDir private static Path directory;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(directory);
    publishAgainAndAgain();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  static Stream<Judge> clients() {
    return Stream.of(
        Judge.python("librdkafka"),
        Judge.confluentKafka(),
        Judge.python("kafka_python"),
        Judge.node("kafkajs"),
        Judge.node("platformatic"));
  }

  @ParameterizedTest
  @MethodSource("clients")
  void aGroupReadsEachRecordOnce(Judge client) throws IOException, InterruptedException {
    String servers = cluster.bootstrapServers();
    String topic = "by-" + client.name();
    cluster.createTopic(topic, 3);

    String group = "group-of-" + client.name();
    client.run("produce", servers, topic, Integer.toString(RECORDS));
    String first = client.run("consume", servers, topic, group);
    client.run("produce", servers, topic, "1");
    String second = client.run("consume", servers, topic, group);

    assertThat(first.lines())
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, RECORDS).mapToObj(i -> "k%1$d v%1$d h%1$d".formatted(i)).toList());
    assertThat(second.strip()).isEqualTo("k0 v0 h0");
  }

  @Test
  void aCurrentLibrdkafkaListsTopicsAndSubscribesByPattern()
      throws IOException, InterruptedException {
    Judge client = Judge.confluentKafka();
    String servers = cluster.bootstrapServers();
    cluster.createTopic("matched-1", 2);
    client.run("produce", servers, "matched-1", "1");

    assertThat(client.run("topics", servers).lines()).contains("matched-1 2", COMPACTED + " 1");
    assertThat(client.run("consume", servers, "^matched-.*", "by-pattern").lines())
        .containsExactly("k0 v0 h0");
  }

  /** In both cases kafkajs commits -2, which stands for the earliest offset. */
  @Test
  void kafkajsGoesOnBehindRetentionAndAfterAReset() throws IOException, InterruptedException {
    Judge client = Judge.node("kafkajs");
    String servers = cluster.bootstrapServers();
    cluster.createTopic("trimmed", 1);
    client.run("produce", servers, "trimmed", "10");
    List<String> left = List.of("k6 v6 h6", "k7 v7 h7", "k8 v8 h8", "k9 v9 h9");

    for (String step : List.of("lag", "rewind")) {
      client.run(step, servers, "trimmed", "slow");
      String printed = client.run("consume", servers, "trimmed", "slow");

      assertThat(printed.lines().filter(line -> line.startsWith("k"))).as(step).isEqualTo(left);
    }
  }

  /** Publishes new values for a few keys, into segments so small that most are soon compacted. */
  private static void publishAgainAndAgain() throws IOException, InterruptedException {
    var topic = Api.object().put("name", COMPACTED).put("partitions", 1);
    topic.put("cleanup_policy", "compact").put("segment_bytes", 1024);
    // kafkajs reads no LZ4, which would be the usual compression.
    cluster.api().post("/topic", topic.put("compression", "gzip")).expect(201);
    for (int round = 0; round < ROUNDS; round++) {
      var request = Api.object().put("topic", COMPACTED);
      var events = request.putArray("events");
      for (int key = 0; key < KEYS; key++) {
        var event = events.addObject().put("key", "k" + key).put("value_text", "v" + round);
        event.putObject("headers").put("h", "h" + key);
      }
      cluster.api().post("/events", request).expect(201);
    }
  }

  @ParameterizedTest
  @MethodSource("clients")
  void aCompactedTopicIsReadToItsEnd(Judge client) throws IOException, InterruptedException {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              var events = cluster.api().get("/events?partition=0&offset=0&topic=" + COMPACTED);
              return events.expect(200).required("events").get(0).required("offset").asLong() > 0;
            });

    List<String> read =
        client
            .run("consume", cluster.bootstrapServers(), COMPACTED, "newest-" + client.name())
            .lines()
            .toList();

    Map<String, String> newest = new HashMap<>();
    read.forEach(line -> newest.put(line.split(" ", 2)[0], line));
    assertThat(read).hasSizeBetween(KEYS, KEYS * ROUNDS - 1);
    assertThat(newest)
        .isEqualTo(
            IntStream.range(0, KEYS)
                .boxed()
                .collect(
                    Collectors.toMap(
                        key -> "k" + key, key -> "k%1$d v%2$d h%1$d".formatted(key, ROUNDS - 1))));
  }

  @Test
  void aMemberThatStoodStillCannotCommitAnyMore() throws IOException, InterruptedException {
    String servers = cluster.bootstrapServers();
    cluster.createTopic("late", 1);
    Judge.python("librdkafka").run("produce", servers, "late", "10");
    Process late = Judge.python("kafka_python").start("late", servers, "late", "zombies");
    BufferedReader printed = late.inputReader();
    assertThat(printed.readLine()).isEqualTo("read");
    signal("STOP", late);

    // The group goes on once the session of the first member is over.
    String read = Judge.python("librdkafka").run("consume", servers, "late", "zombies");
    assertThat(read.lines()).hasSize(10);
    signal("CONT", late);
    late.outputWriter().append('\n').flush();

    assertThat(printed.readLine()).isEqualTo("CommitFailedError");
    var offsets = cluster.api().get("/offset?topic=late&group=zombies").expect(200);
    assertThat(offsets.required("partitions").get(0).required("committed").asLong()).isEqualTo(10);
  }

  private static void signal(String name, Process process)
      throws IOException, InterruptedException {
    int code = new ProcessBuilder("kill", "-" + name, "" + process.pid()).start().waitFor();
    assertThat(code).isZero();
  }

  @Test
  void librdkafkaCommitsAndAbortsWithTheOlderProtocol() throws IOException, InterruptedException {
    cluster.createTopic("transacted", 1);
    Judge.python("librdkafka").run("transact", cluster.bootstrapServers());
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
}
