package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests Kafka Connect with file connectors that copy lines from one file through a topic to another
 * file.
 */
class KafkaConnectIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static KafkaCluster cluster;

  @TempDir private static Path serverDirectory;

  @TempDir private Path directory;
  private Path source;
  private Path sink;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(serverDirectory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void writeFirstLines() throws IOException {
    source = directory.resolve("source.txt");
    sink = directory.resolve("sink.txt");
    Files.writeString(source, "one\ntwo\n");
  }

  @Test
  void standaloneWorkerCopiesLines() throws IOException, InterruptedException {
    cluster.createTopic("standalone", 1);
    Map<String, String> settings = workerSettings(FreePorts.find(1).getFirst());
    settings.put("offset.storage.file.filename", directory.resolve("offsets").toString());

    Process worker =
        ReferenceClient.kafkaConnect("ConnectStandalone")
            .startWithLog(
                directory.resolve("worker.log"),
                writeProperties("worker", settings),
                writeProperties("source", sourceSettings("standalone")),
                writeProperties("sink", sinkSettings("standalone")));

    awaitSinkLines("one", "two");
    appendToSource("three\n");
    awaitSinkLines("one", "two", "three");
    worker.destroy();
    worker.waitFor();
  }

  @Test
  void tasksFailOverWhenWorkerIsKilled() throws IOException, InterruptedException {
    cluster.createTopic("moved", 1);
    List<Integer> ports = FreePorts.find(2);
    Process first = startDistributedWorker(ports.get(0));
    try (Api connectApi = new Api(URI.create("http://127.0.0.1:" + ports.get(0)))) {
      awaitRestApi(connectApi);
      createConnector(connectApi, sourceSettings("moved"));
      createConnector(connectApi, sinkSettings("moved"));
      awaitSinkLines("one", "two");
    }
    Process second = startDistributedWorker(ports.get(1));
    try (Api connectApi = new Api(URI.create("http://127.0.0.1:" + ports.get(1)))) {
      awaitRestApi(connectApi);
      first.destroyForcibly().waitFor();
      appendToSource("three\n");

      // Uncommitted lines may be redelivered.
      Awaitility.await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(Files.readAllLines(sink)).contains("three"));
      assertThat(Set.copyOf(Files.readAllLines(sink)))
          .containsExactlyInAnyOrder("one", "two", "three");
    }
    second.destroy();
    second.waitFor();
    for (String topic : List.of("connect-configs", "connect-offsets", "connect-status")) {
      JsonNode description = cluster.api().get("/topic/" + topic).expect(200);
      assertThat(description.required("cleanup_policy").asString()).isEqualTo("compact");
    }
  }

  private Process startDistributedWorker(int port) throws IOException {
    Map<String, String> settings = workerSettings(port);
    settings.put("group.id", "workers");
    for (String topic : List.of("config", "offset", "status")) {
      settings.put(
          topic + ".storage.topic",
          topic.equals("status") ? "connect-status" : "connect-" + topic + "s");
      settings.put(topic + ".storage.replication.factor", "3");
    }
    // Shorten the sessions of both the worker and its sink task's consumer, so that a kill is
    // detected quickly.
    for (String prefix : List.of("", "consumer.")) {
      settings.put(prefix + "session.timeout.ms", "6000");
      settings.put(prefix + "heartbeat.interval.ms", "1000");
    }
    settings.put("scheduled.rebalance.max.delay.ms", "1000");
    String name = "worker-" + port;
    return ReferenceClient.kafkaConnect("ConnectDistributed")
        .startWithLog(directory.resolve(name + ".log"), writeProperties(name, settings));
  }

  private static Map<String, String> workerSettings(int port) {
    String converter = "org.apache.kafka.connect.storage.StringConverter";
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            cluster.bootstrapServers(),
            "key.converter",
            converter,
            "value.converter",
            converter,
            "offset.flush.interval.ms",
            "500",
            "plugin.path",
            ReferenceClient.pluginPath().toString(),
            "listeners",
            "http://127.0.0.1:" + port));
  }

  private Map<String, String> sourceSettings(String topic) {
    return Map.of(
        "name",
        "source",
        "connector.class",
        "org.apache.kafka.connect.file.FileStreamSourceConnector",
        "file",
        source.toString(),
        "topic",
        topic);
  }

  private Map<String, String> sinkSettings(String topic) {
    return Map.of(
        "name",
        "sink",
        "connector.class",
        "org.apache.kafka.connect.file.FileStreamSinkConnector",
        "file",
        sink.toString(),
        "topics",
        topic);
  }

  /** Writes the settings to a properties file and returns its path. */
  private String writeProperties(String name, Map<String, String> settings) throws IOException {
    Path file = directory.resolve(name + ".properties");
    Files.write(
        file,
        settings.entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .toList());
    return file.toString();
  }

  private static void createConnector(Api connectApi, Map<String, String> settings) {
    var connector = Api.object().put("name", settings.get("name"));
    var config = connector.putObject("config");
    settings.forEach(config::put);
    // Retry, because a worker rejects this request during a rebalance.
    Awaitility.await()
        .atMost(TIMEOUT)
        .until(() -> connectApi.post("/connectors", connector).status() == 201);
  }

  private static void awaitRestApi(Api connectApi) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> connectApi.get("/connectors").status() == 200);
  }

  private void appendToSource(String line) throws IOException {
    Files.writeString(source, line, StandardOpenOption.APPEND);
  }

  private void awaitSinkLines(String... lines) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(sink).exists();
          assertThat(Files.readAllLines(sink)).containsExactly(lines);
        });
  }
}
