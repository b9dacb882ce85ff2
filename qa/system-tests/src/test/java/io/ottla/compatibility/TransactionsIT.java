package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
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

/**
 * Verifies transactions with Kafka Streams and Kafka's TransactionalMessageCopier while the clients
 * and the server are killed.
 */
@Timeout(1200)
class TransactionsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private Path directory;
  @AutoClose private KafkaCluster cluster;

  private Process clientProcess;

  @BeforeEach
  void start() throws Exception {
    cluster = KafkaCluster.start(directory);
  }

  @AfterEach
  void killClient() {
    Optional.ofNullable(clientProcess).ifPresent(Process::destroyForcibly);
  }

  @Test
  void wordCountIsExactAfterTenKills() throws Exception {
    cluster.createTopic("text", 3);
    cluster.createTopic("counts", 1);
    cluster.createTopic("counts-by-day", 1);
    AtomicInteger lineCount = new AtomicInteger();
    for (int kill = 0; kill < 10; kill++) {
      int countBefore = readValues("counts").size();
      if (clientProcess == null || !clientProcess.isAlive()) {
        startWordCount();
      }
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(30))
          .until(() -> {
            cluster
                .api()
                .post("/events", Api.object().put("topic", "text").put("value", "be be"))
                .expect(201);
            lineCount.incrementAndGet();
            return readValues("counts").size() > countBefore + 1 && hasOpenTransaction();
          });
      if (kill % 2 == 0) {
        clientProcess.destroyForcibly().waitFor();
      } else {
        killAndRestartServer();
      }
    }
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(
                  cluster
                      .api()
                      .get("/offset?group=word-count")
                      .expect(200)
                      .findValuesAsString("lag"))
              .containsOnly("0");
          assertThat(readValues("counts"))
              .isSorted()
              .doesNotHaveDuplicates()
              .endsWith(2 * lineCount.get());
        });
  }

  private void startWordCount() throws IOException {
    clientProcess =
        ReferenceClient.kafkaStreams("WordCount")
            .startWithLog(
                directory.resolve("streams.log"),
                cluster.bootstrapServers(),
                directory.resolve("state").toString(),
                "exactly_once_v2");
  }

  @Test
  void copierWithRandomAbortsCopiesEachRecordOnceInOrder() throws Exception {
    cluster.createTopic("in", 1);
    cluster.createTopic("out", 1);
    List<Integer> input = IntStream.range(0, 5000).boxed().toList();
    var events = Api.object().put("topic", "in");
    input.forEach(n -> events.withArrayProperty("events").addObject().put("value", n));
    cluster.api().post("/events", events).expect(201);
    ReferenceClient copier = ReferenceClient.kafkaTool("4.4.0", "TransactionalMessageCopier");
    // The copier fetches its committed offset before it fences the previous instance, and that
    // fetch times out after 60 s. The transaction of a killed instance must therefore time out
    // sooner.
    String[] arguments =
        ("--input-topic in --input-partition 0 --output-topic out --consumer-group g"
                + " --transactional-id t --transaction-timeout 30000"
                + " --transaction-size 10 --enable-random-aborts --broker-list "
                + cluster.bootstrapServers())
            .split(" ");
    for (int kill = 0; kill < 3; kill++) {
      int countBefore = readValues("out").size();
      Path log = directory.resolve("copier.log");
      clientProcess = copier.startWithLog(log, arguments);
      await()
          .atMost(TIMEOUT)
          .until(() -> !clientProcess.isAlive() || readValues("out").size() > countBefore);
      assertThat(readValues("out"))
          .as("copier log: %s", Files.readString(log))
          .hasSizeGreaterThan(countBefore);
      clientProcess.destroyForcibly().waitFor();
    }
    killAndRestartServer();
    copier.run(arguments);
    assertThat(readValues("out")).isEqualTo(input);
    assertThat(
            cluster
                .api()
                .get("/topic/out")
                .expect(200)
                .at("/partition_details/0/end_offset")
                .asInt())
        .as("end offset, including aborted records")
        .isGreaterThan(input.size());
    assertThat(
            ReferenceClient.kcat()
                .run("-b", cluster.bootstrapServers(), "-C", "-t", "out", "-e", "-q")
                .lines()
                .map(Integer::valueOf)
                .toList())
        .isEqualTo(input);
    assertThat(runTransactionsTool("describe-producers --topic out --partition 0"))
        .singleElement()
        .asString()
        .endsWith("None");
    assertThat(runTransactionsTool("find-hanging --topic out --max-transaction-timeout 0"))
        .isEmpty();
  }

  /** Runs {@code kafka-transactions.sh} and returns the rows of its table, without the header. */
  private List<String> runTransactionsTool(String command) throws Exception {
    return ReferenceClient.kafkaTool("4.4.0", "TransactionsCommand")
        .run(("--bootstrap-server " + cluster.bootstrapServers() + " " + command).split(" "))
        .lines()
        .skip(1)
        .map(String::strip)
        .toList();
  }

  private void killAndRestartServer() throws Exception {
    cluster.killAndRestart();
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> cluster.api().get("/health/ready").status() == 200);
  }

  private boolean hasOpenTransaction() throws Exception {
    return !cluster.api().get("/transaction").expect(200).required("transactions").isEmpty();
  }

  private List<Integer> readValues(String topic) throws Exception {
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
