package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.FreePorts;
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

/** Kafka Connect, which carries the lines of a file through a topic into another file. */
class KafkaConnectIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private static KafkaCluster cluster;

  @TempDir private static Path shared;

  @TempDir private Path directory;
  private Path source;
  private Path sink;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(shared);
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
  void aWorkerAloneCarriesLines() throws IOException, InterruptedException {
    cluster.createTopic("alone", 1);
    Map<String, String> settings = worker(FreePorts.find(1).getFirst());
    settings.put("offset.storage.file.filename", directory.resolve("offsets").toString());

    Process worker =
        Judge.kafkaConnect("ConnectStandalone")
            .startInto(
                directory.resolve("worker.log"),
                write("worker", settings),
                write("source", sourceSettings("alone")),
                write("sink", sinkSettings("alone")));

    awaitLines("one", "two");
    append("three\n");
    awaitLines("one", "two", "three");
    worker.destroy();
    worker.waitFor();
  }

  @Test
  void tasksMoveWhenTheirWorkerIsKilled() throws IOException, InterruptedException {
    cluster.createTopic("moved", 1);
    List<Integer> ports = FreePorts.find(2);
    Process first = startMember(ports.get(0));
    try (Api members = new Api(URI.create("http://127.0.0.1:" + ports.get(0)))) {
      awaitAnswer(members);
      create(members, sourceSettings("moved"));
      create(members, sinkSettings("moved"));
      awaitLines("one", "two");
    }
    Process second = startMember(ports.get(1));
    try (Api members = new Api(URI.create("http://127.0.0.1:" + ports.get(1)))) {
      awaitAnswer(members);
      first.destroyForcibly().waitFor();
      append("three\n");

      // Lines that were not committed may come again.
      Awaitility.await()
          .atMost(LIMIT)
          .untilAsserted(() -> assertThat(Files.readAllLines(sink)).contains("three"));
      assertThat(Set.copyOf(Files.readAllLines(sink)))
          .containsExactlyInAnyOrder("one", "two", "three");
    }
    second.destroy();
    second.waitFor();
    for (String topic : List.of("connect-configs", "connect-offsets", "connect-status")) {
      JsonNode made = cluster.api().get("/topic/" + topic).expect(200);
      assertThat(made.required("cleanup_policy").asString()).isEqualTo("compact");
    }
  }

  private Process startMember(int port) throws IOException {
    Map<String, String> settings = worker(port);
    settings.put("group.id", "workers");
    for (String topic : List.of("config", "offset", "status")) {
      settings.put(
          topic + ".storage.topic",
          topic.equals("status") ? "connect-status" : "connect-" + topic + "s");
      settings.put(topic + ".storage.replication.factor", "3");
    }
    // Both the worker and the consumer of its task are missed after this time.
    for (String member : List.of("", "consumer.")) {
      settings.put(member + "session.timeout.ms", "6000");
      settings.put(member + "heartbeat.interval.ms", "1000");
    }
    settings.put("scheduled.rebalance.max.delay.ms", "1000");
    String name = "worker-" + port;
    return Judge.kafkaConnect("ConnectDistributed")
        .startInto(directory.resolve(name + ".log"), write(name, settings));
  }

  private static Map<String, String> worker(int port) {
    String text = "org.apache.kafka.connect.storage.StringConverter";
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            cluster.bootstrapServers(),
            "key.converter",
            text,
            "value.converter",
            text,
            "offset.flush.interval.ms",
            "500",
            "plugin.path",
            Judge.connectors().toString(),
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

  /** Writes settings as a worker reads them; returns the file's name. */
  private String write(String name, Map<String, String> settings) throws IOException {
    Path file = directory.resolve(name + ".properties");
    Files.write(
        file,
        settings.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue()).toList());
    return file.toString();
  }

  private static void create(Api members, Map<String, String> settings) {
    var connector = Api.object().put("name", settings.get("name"));
    var config = connector.putObject("config");
    settings.forEach(config::put);
    // A worker refuses this while tasks are being divided.
    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> members.post("/connectors", connector).status() == 201);
  }

  private static void awaitAnswer(Api members) {
    Awaitility.await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> members.get("/connectors").status() == 200);
  }

  private void append(String line) throws IOException {
    Files.writeString(source, line, StandardOpenOption.APPEND);
  }

  private void awaitLines(String... lines) {
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              assertThat(sink).exists();
              assertThat(Files.readAllLines(sink)).containsExactly(lines);
            });
  }
}
