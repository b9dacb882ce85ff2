package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Kafka's own programs judge transactions, while they and the server are killed. */
@Timeout(1200)
class TransactionsIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir private Path directory;
  @AutoClose private KafkaCluster cluster;

  private Process program;

  @BeforeEach
  void start() throws Exception {
    cluster = KafkaCluster.start(directory);
  }

  @AfterEach
  void endProgram() {
    Optional.ofNullable(program).ifPresent(Process::destroyForcibly);
  }

  @Test
  void aWordCountIsExactAfterTenKills() throws Exception {
    cluster.createTopic("text", 3);
    cluster.createTopic("counts", 1);
    cluster.createTopic("counts-by-day", 1);
    AtomicInteger lines = new AtomicInteger();
    for (int kill = 0; kill < 10; kill++) {
      int before = values("counts").size();
      if (program == null || !program.isAlive()) {
        startWordCount();
      }
      await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofMillis(30))
          .until(
              () -> {
                cluster
                    .api()
                    .post("/events", Api.object().put("topic", "text").put("value", "be be"))
                    .expect(201);
                lines.incrementAndGet();
                return values("counts").size() > before + 1 && isOpen();
              });
      if (kill % 2 == 0) {
        program.destroyForcibly().waitFor();
      } else {
        killServer();
      }
    }
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              assertThat(
                      cluster
                          .api()
                          .get("/offset?group=word-count")
                          .expect(200)
                          .findValuesAsString("lag"))
                  .containsOnly("0");
              assertThat(values("counts"))
                  .isSorted()
                  .doesNotHaveDuplicates()
                  .endsWith(2 * lines.get());
            });
  }

  private void startWordCount() throws IOException {
    program =
        Judge.kafkaStreams("WordCount")
            .startInto(
                directory.resolve("streams.log"),
                cluster.bootstrapServers(),
                directory.resolve("state").toString(),
                "exactly_once_v2");
  }

  @Test
  void theCopierWithRandomAbortsCopiesEachRecordOnceAndInOrder() throws Exception {
    cluster.createTopic("in", 1);
    cluster.createTopic("out", 1);
    List<Integer> input = IntStream.range(0, 5000).boxed().toList();
    var events = Api.object().put("topic", "in");
    input.forEach(n -> events.withArrayProperty("events").addObject().put("value", n));
    cluster.api().post("/events", events).expect(201);
    Judge copier = Judge.kafkaTool("4.4.0", "TransactionalMessageCopier");
    // The copier asks for its offset before it fences its predecessor, and gives up after 60 s.
    // So a killed one's transaction must time out sooner than that.
    String[] arguments =
        ("--input-topic in --input-partition 0 --output-topic out --consumer-group g"
                + " --transactional-id t --transaction-timeout 30000"
                + " --transaction-size 10 --enable-random-aborts --broker-list "
                + cluster.bootstrapServers())
            .split(" ");
    for (int kill = 0; kill < 3; kill++) {
      int before = values("out").size();
      Path log = directory.resolve("copier.log");
      program = copier.startInto(log, arguments);
      await().atMost(LIMIT).until(() -> !program.isAlive() || values("out").size() > before);
      assertThat(values("out")).as("after %s", Files.readString(log)).hasSizeGreaterThan(before);
      program.destroyForcibly().waitFor();
    }
    killServer();
    copier.run(arguments);
    assertThat(values("out")).isEqualTo(input);
    assertThat(cluster.api().get("/topic/out").expect(200).at("/partitions/0/end_offset").asInt())
        .as("with the aborted records")
        .isGreaterThan(input.size());
    assertThat(
            Judge.kcat()
                .run("-b", cluster.bootstrapServers(), "-C", "-t", "out", "-e", "-q")
                .lines()
                .map(Integer::valueOf)
                .toList())
        .isEqualTo(input);
    assertThat(rowsOf("describe-producers --topic out --partition 0"))
        .singleElement()
        .asString()
        .endsWith("None");
    assertThat(rowsOf("find-hanging --topic out --max-transaction-timeout 0")).isEmpty();
  }

  /** Returns the table of {@code kafka-transactions.sh} without its head. */
  private List<String> rowsOf(String command) throws Exception {
    return Judge.kafkaTool("4.4.0", "TransactionsCommand")
        .run(("--bootstrap-server " + cluster.bootstrapServers() + " " + command).split(" "))
        .lines()
        .skip(1)
        .map(String::strip)
        .toList();
  }

  private void killServer() throws Exception {
    cluster.killAndRestart();
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> cluster.api().get("/health/ready").status() == 200);
  }

  private boolean isOpen() throws Exception {
    return !cluster.api().get("/transaction").expect(200).required("transactions").isEmpty();
  }

  private List<Integer> values(String topic) throws Exception {
    return cluster
        .api()
        .get("/events?partition=0&offset=0&max_events=10000&topic=" + topic)
        .expect(200)
        .findValues("value")
        .stream()
        .map(JsonNode::asInt)
        .toList();
  }
}
