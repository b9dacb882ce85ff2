package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.producer.RecordMetadata;
import io.ottla.testkit.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A deployment of three processes on this machine. One is killed, and one loses its disk. */
@Tag("slow")
class NodesIT {
  private static final int NODES = 3;
  private static final String TOPIC = "orders";
  private static final Duration LONG = Duration.ofSeconds(60);

  private final History history = new History();
  private final AtomicLong counter = new AtomicLong();
  @AutoClose private LocalNodes nodes;

  @TempDir private Path directory;

  @BeforeEach
  void threeNodes() throws IOException, InterruptedException {
    List<ServerProcess.Command> alone = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      Path home = Files.createDirectory(directory.resolve("node-" + id));
      alone.add(
          new TestServer(home)
              .command("--port", "0", "--data-dir", home.resolve("data").toString()));
    }
    nodes = LocalNodes.start(alone, LONG);
    try (Api api = api(2)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", TOPIC)).expect(201);
    }
  }

  private Api api(int node) {
    return new Api(nodes.node(node).url(), Duration.ofSeconds(20));
  }

  private int leading() throws IOException, InterruptedException {
    try (Api api = api(1)) {
      for (JsonNode node : api.get("/node").expect(200).required("nodes")) {
        if (node.required("leading").asBoolean()) {
          return node.required("id").asInt();
        }
      }
    }
    throw new IOException("no node leads");
  }

  /** Writes through two nodes while something happens to the third. */
  private void whileWritingBeside(int node, Step step) throws Exception {
    try (Api one = api(node % NODES + 1);
        Api other = api((node + 1) % NODES + 1)) {
      Writers first = Writers.start(one, TOPIC, history, counter);
      Writers second = Writers.start(other, TOPIC, history, counter);
      awaitAcks(300);
      step.run();
      awaitAcks(300);
      first.stop();
      second.stop();
    }
  }

  /** What a test does meanwhile. */
  private interface Step {
    void run() throws Exception;
  }

  private void awaitAcks(int more) {
    int wanted = history.ackedCount() + more;
    Awaitility.await().atMost(LONG).until(() -> history.ackedCount() >= wanted);
  }

  private void assertEachNodeHasEverything() throws IOException, InterruptedException {
    for (int node = 1; node <= NODES; node++) {
      try (Api api = api(node)) {
        Awaitility.await()
            .atMost(LONG)
            .untilAsserted(
                () -> {
                  for (JsonNode partition : api.get("/topic/" + TOPIC).body().path("partitions")) {
                    assertThat(partition.required("replica_details")).hasSize(NODES);
                    for (JsonNode replica : partition.required("replica_details")) {
                      assertThat(replica.required("end_offset"))
                          .isEqualTo(partition.required("end_offset"));
                    }
                  }
                });
        assertThat(history.contradictions(TopicReader.readAll(api, TOPIC)))
            .as("node %d", node)
            .isEmpty();
      }
    }
  }

  @Test
  void theLogOfAStartIsShortAndANodeThatIsLeftAloneSaysSo() throws Exception {
    for (ServerProcess node : nodes.all()) {
      StartLogIT.assertStaysShort(node);
    }

    nodes.node(2).kill();
    nodes.node(3).kill();
    StartLogIT.awaitLine(nodes.node(1), "leader lost");
    Files.delete(nodes.node(2).log());
    nodes.restart(2);

    StartLogIT.awaitLine(nodes.node(1), "leader back");
    StartLogIT.assertStaysShort(nodes.node(2));
  }

  @Test
  void whenTheLeadingNodeIsKilledTheOthersGoOn() throws Exception {
    int leading = leading();

    whileWritingBeside(leading, () -> nodes.node(leading).kill());

    nodes.restart(leading);
    assertEachNodeHasEverything();
  }

  @Test
  void aNodeThatLostItsDiskIsReplacedAndHasEverythingAgain() throws Exception {
    int lost = leading() % NODES + 1;
    whileWritingBeside(
        lost,
        () -> {
          nodes.node(lost).kill();
          delete(directory.resolve("node-" + lost).resolve("data"));
          CompletableFuture<Void> waiting =
              CompletableFuture.runAsync(
                  () -> {
                    try {
                      nodes.restart(lost);
                    } catch (IOException | InterruptedException e) {
                      throw new IllegalStateException(e);
                    }
                  });
          try (Api api = api(lost % NODES + 1)) {
            Awaitility.await()
                .atMost(LONG)
                .until(() -> api.post("/node/" + lost + "/replace", Api.object()).status() == 200);
          }
          waiting.join();
        });

    assertEachNodeHasEverything();
  }

  @Test
  void whenAllNodesAreRestartedInTurnARetryingProducerNoticesNothing() throws Exception {
    String urls =
        nodes.all().stream().map(node -> node.url().toString()).collect(Collectors.joining(","));
    List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
    AtomicBoolean isOver = new AtomicBoolean();
    try (OttlaProducer producer = new OttlaProducer(ProducerConfig.builder(urls).build())) {
      Thread sending = Thread.ofVirtual().start(() -> sendUntil(isOver, producer, sent));
      for (int id = 1; id <= NODES; id++) {
        assertThat(nodes.node(id).terminate(LONG)).as("exit code of node %d", id).contains(0);
        nodes.restart(id);
      }
      isOver.set(true);
      sending.join();
    }

    assertThat(sent).hasSizeGreaterThan(100).allSatisfy(one -> assertThat(one).isCompleted());
    long stored = 0;
    try (Api api = api(1)) {
      for (JsonNode partition : api.get("/topic/" + TOPIC).expect(200).required("partitions")) {
        stored += partition.required("end_offset").asLong();
      }
    }
    assertThat(stored).as("events stored, each once").isEqualTo(sent.size());
  }

  @Test
  @Timeout(180)
  void aBitThatFlipsOnAnyNodeHidesNothingAndIsMendedWithinAMinute() throws Exception {
    int leading = leading();
    try (Api api = api(leading)) {
      var topic = Api.object().put("name", "rotten").put("partitions", 1);
      api.post("/topic", topic.put("segment_bytes", 1 << 20).put("compression", "none"))
          .expect(201);
      String value = "x".repeat(100_000);
      for (int i = 0; i < 30; i++) {
        api.post("/events", Api.object().put("topic", "rotten").put("value", value)).expect(201);
      }
      awaitEqualOnAllNodes(api);
      byte[] whole = Files.readAllBytes(firstSegment(leading));

      for (int node = 1; node <= NODES; node++) {
        try (RandomAccessFile file = new RandomAccessFile(firstSegment(node).toFile(), "rw")) {
          file.seek(50_000 + node * 100_000L); // in the event whose offset is the node's number
          file.write('x' ^ 1);
        }
      }

      JsonNode read =
          api.get("/events?topic=rotten&partition=0&max_events=1&offset=" + leading).expect(200);
      assertThat(read.required("events").get(0).required("value").asString()).isEqualTo(value);
      for (int node = 1; node <= NODES; node++) {
        Path segment = firstSegment(node);
        Awaitility.await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> Arrays.equals(Files.readAllBytes(segment), whole));
      }
      awaitEqualOnAllNodes(api);
    }
  }

  private Path firstSegment(int node) {
    return directory.resolve(
        "node-%d/data/c1/broker-%d/topics/rotten-0/00000000000000000000.log".formatted(node, node));
  }

  private static void awaitEqualOnAllNodes(Api api) {
    Awaitility.await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              JsonNode check = api.get("/cluster/c1/check?topic=rotten").expect(200);
              JsonNode partition = check.required("partitions").get(0);
              assertThat(partition.required("brokers")).hasSize(NODES);
              assertThat(partition.required("compared_offsets").asInt()).isEqualTo(30);
              assertThat(check.required("equal").asBoolean()).isTrue();
            });
  }

  @Test
  void anAnswerThatWasPassedOnNamesTheShortWay() {
    Awaitility.await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              List<String> named = new ArrayList<>();
              for (ServerProcess node : nodes.all()) {
                var answer =
                    node.url().resolve("/events?group=g&topic=" + TOPIC).toURL().openConnection();
                named.add(answer.getHeaderField("Ottla-Node"));
              }
              assertThat(named).containsNull();
              String direct = nodes.all().get(named.indexOf(null)).url().toString();
              assertThat(named).containsExactlyInAnyOrder(null, direct, direct);
            });
  }

  @Test
  void theOnlyNodeThatIsLeftGoesOnAlone() throws Exception {
    try (Api api = api(1)) {
      Writers writers = Writers.start(api, TOPIC, history, counter);
      awaitAcks(300);
      writers.stop();
    }
    assertEachNodeHasEverything();
    nodes.close();
    TestServer left = new TestServer(directory.resolve("node-1"));
    String data = left.dataDirectory().toString();

    for (String step : List.of("--standalone", "--cluster=c1 --all-groups --from-broker=1")) {
      List<String> options = new ArrayList<>(List.of("--data-dir", data, "--execute"));
      options.addAll(List.of(step.split(" ", -1)));
      TestServer.Ended ended = left.recover(options.toArray(String[]::new));
      assertThat(ended.exitCode()).as(ended.printed()).isZero();
    }

    try (ServerProcess alone = left.start();
        Api api = new Api(alone.url(), Duration.ofSeconds(20))) {
      TestServer.awaitReady(alone, api);
      assertThat(history.contradictions(TopicReader.readAll(api, TOPIC))).isEmpty();
      api.post("/events", Api.object().put("topic", TOPIC).put("value", 1)).expect(201);
    }
  }

  private static void sendUntil(
      AtomicBoolean isOver, OttlaProducer producer, List<CompletableFuture<RecordMetadata>> sent) {
    try {
      while (!isOver.get()) {
        sent.add(producer.send(ProducerRecord.ofJson(TOPIC, null, "1")));
        LoadPause.pause(Duration.ofMillis(2));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void delete(Path tree) throws IOException {
    try (var paths = Files.walk(tree)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
