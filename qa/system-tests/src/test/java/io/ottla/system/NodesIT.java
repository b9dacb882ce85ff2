package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.producer.RecordMetadata;
import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests a deployment of three local processes under node failures, restarts and corruption. */
@Tag("soak")
class NodesIT {
  private static final int NODES = 3;
  private static final String TOPIC = "orders";

  private final History history = new History();
  private final AtomicLong counter = new AtomicLong();
  @AutoClose private LocalNodes nodes;

  @TempDir private Path directory;

  @BeforeEach
  void startNodes() throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      Path nodeDirectory = Files.createDirectory(directory.resolve("node-" + id));
      commands.add(
          new TestServer(nodeDirectory)
              .command("--port", "0", "--data-dir", nodeDirectory.resolve("data").toString()));
    }
    nodes = LocalNodes.start(commands, HangTimeout.DURATION);
    try (Api api = api(2)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", TOPIC)).expect(201);
    }
  }

  private Api api(int node) {
    return new Api(nodes.node(node).url());
  }

  private int findController() throws IOException, InterruptedException {
    try (Api api = api(1)) {
      for (JsonNode node : api.get("/node").expect(200).required("nodes")) {
        if (node.required("controller").asBoolean()) {
          return node.required("id").asInt();
        }
      }
    }
    throw new IOException("no controller is elected");
  }

  /** Injects a fault into the given node while writing through the other two. */
  private void injectFaultUnderLoad(int faultyNode, Fault fault) throws Exception {
    try (Api firstApi = api(faultyNode % NODES + 1);
        Api secondApi = api((faultyNode + 1) % NODES + 1)) {
      Writers first = Writers.start(firstApi, TOPIC, history, counter);
      Writers second = Writers.start(secondApi, TOPIC, history, counter);
      awaitAcks(300);
      fault.run();
      awaitAcks(300);
      first.stop();
      second.stop();
    }
  }

  /** A fault to inject while writes are in flight. */
  private interface Fault {
    void run() throws Exception;
  }

  private void awaitAcks(int count) {
    int target = history.ackedCount() + count;
    Awaitility.await().until(() -> history.ackedCount() >= target);
  }

  private void assertAllNodesHaveAllEvents() throws IOException, InterruptedException {
    for (int node = 1; node <= NODES; node++) {
      try (Api api = api(node)) {
        Awaitility.await()
            .untilAsserted(() -> {
              for (JsonNode partition :
                  api.get("/topic/" + TOPIC).body().path("partition_details")) {
                assertThat(partition.required("replica_details")).hasSize(NODES);
                for (JsonNode replica : partition.required("replica_details")) {
                  assertThat(replica.required("end_offset"))
                      .isEqualTo(partition.required("end_offset"));
                }
              }
            });
        assertThat(history.findViolations(TopicReader.readAll(api, TOPIC)))
            .as("node %d", node)
            .isEmpty();
      }
    }
  }

  @Test
  void startupLogIsShortAndLastLiveNodeLogsLeaderLoss() throws Exception {
    for (ServerProcess node : nodes.all()) {
      StartupLogIT.assertLogStaysShort(node);
    }

    nodes.node(2).kill();
    nodes.node(3).kill();
    StartupLogIT.awaitLogLine(nodes.node(1), "leader lost");
    Files.delete(nodes.node(2).log());
    nodes.restart(2);

    StartupLogIT.awaitLogLine(nodes.node(1), "leader restored");
    StartupLogIT.assertLogStaysShort(nodes.node(2));
  }

  @Test
  void writesContinueAfterControllerIsKilled() throws Exception {
    int controller = findController();

    injectFaultUnderLoad(controller, () -> nodes.node(controller).kill());

    nodes.restart(controller);
    assertAllNodesHaveAllEvents();
  }

  @Test
  void rollingRestartIsTransparentToRetryingProducer() throws Exception {
    String urls =
        nodes.all().stream().map(node -> node.url().toString()).collect(Collectors.joining(","));
    List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
    AtomicBoolean stopped = new AtomicBoolean();
    try (OttlaProducer producer = new OttlaProducer(ProducerConfig.builder(urls).build())) {
      Thread sender = Thread.ofVirtual().start(() -> sendUntil(stopped, producer, futures));
      for (int id = 1; id <= NODES; id++) {
        assertThat(nodes.node(id).terminate(HangTimeout.DURATION))
            .as("exit code of node %d", id)
            .contains(0);
        nodes.restart(id);
      }
      stopped.set(true);
      sender.join();
    }

    assertThat(futures)
        .hasSizeGreaterThan(100)
        .allSatisfy(future -> assertThat(future).isCompleted());
    long storedCount = 0;
    try (Api api = api(1)) {
      for (JsonNode partition :
          api.get("/topic/" + TOPIC).expect(200).required("partition_details")) {
        storedCount += partition.required("end_offset").asLong();
      }
    }
    assertThat(storedCount).as("number of stored events").isEqualTo(futures.size());
  }

  @Test
  void bitFlipsOnAllNodesDoNotAffectReadsAndAreRepairedWithinAMinute() throws Exception {
    int controller = findController();
    try (Api api = api(controller)) {
      var topic = Api.object().put("name", "corrupt").put("partitions", 1);
      api.post("/topic", topic.put("segment_bytes", 1 << 20).put("compression", "none"))
          .expect(201);
      String value = "x".repeat(100_000);
      for (int i = 0; i < 30; i++) {
        api.post("/events", Api.object().put("topic", "corrupt").put("value", value)).expect(201);
      }
      awaitIdenticalReplicas(api);
      byte[] intactBytes = Files.readAllBytes(firstSegment(controller));

      for (int node = 1; node <= NODES; node++) {
        try (RandomAccessFile file = new RandomAccessFile(firstSegment(node).toFile(), "rw")) {
          file.seek(50_000 + node * 100_000L); // inside the event whose offset is the node id
          file.write('x' ^ 1);
        }
      }

      JsonNode response =
          api.get("/events?topic=corrupt&partition=0&max_events=1&offset=" + controller)
              .expect(200);
      assertThat(response.required("events").get(0).required("value").asString()).isEqualTo(value);
      for (int node = 1; node <= NODES; node++) {
        Path segment = firstSegment(node);
        Awaitility.await().until(() -> Arrays.equals(Files.readAllBytes(segment), intactBytes));
      }
      awaitIdenticalReplicas(api);
    }
  }

  private Path firstSegment(int node) {
    return directory.resolve(
        "node-%d/data/c1/broker-%d/topics/corrupt-0/00000000000000000000.log"
            .formatted(node, node));
  }

  private static void awaitIdenticalReplicas(Api api) {
    Awaitility.await()
        .untilAsserted(() -> {
          JsonNode check = api.get("/cluster/c1/check?topic=corrupt").expect(200);
          JsonNode partition = check.required("partitions").get(0);
          assertThat(partition.required("brokers")).hasSize(NODES);
          assertThat(partition.required("compared_offsets").asInt()).isEqualTo(30);
          assertThat(check.required("equal").asBoolean()).isTrue();
        });
  }

  @Test
  void forwardedResponseHasUrlOfHandlingNode() {
    Awaitility.await()
        .untilAsserted(() -> {
          List<String> nodeHeaders = new ArrayList<>();
          for (ServerProcess node : nodes.all()) {
            var response =
                node.url().resolve("/events?group=g&topic=" + TOPIC).toURL().openConnection();
            nodeHeaders.add(response.getHeaderField("Ottla-Node"));
          }
          assertThat(nodeHeaders).containsNull();
          String directUrl = nodes.all().get(nodeHeaders.indexOf(null)).url().toString();
          assertThat(nodeHeaders).containsExactlyInAnyOrder(null, directUrl, directUrl);
        });
  }

  private static void sendUntil(
      AtomicBoolean stopped,
      OttlaProducer producer,
      List<CompletableFuture<RecordMetadata>> futures) {
    try {
      while (!stopped.get()) {
        futures.add(producer.send(ProducerRecord.ofJson(TOPIC, null, "1")));
        LoadPause.pause(Duration.ofMillis(2));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
