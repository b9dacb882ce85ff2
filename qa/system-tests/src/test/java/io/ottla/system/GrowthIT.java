package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.FreePorts;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/** A single server with data becomes the second of three nodes, each a process on this machine. */
@Tag("slow")
class GrowthIT {
  private static final int NODES = 3;
  private static final int OLD = 2;
  private static final int REQUESTS = 20;
  private static final int EVENTS = 250;
  private static final Duration LONG = Duration.ofSeconds(90);

  private final List<Integer> ports = new ArrayList<>();
  private final List<String> peers = new ArrayList<>();
  private final Map<Integer, Process> running = new TreeMap<>();

  /** Each partition's events, as a read shows them: offset, key, value, headers and time. */
  private final Map<Integer, List<JsonNode>> events = new TreeMap<>();

  /** The offset that the group has committed in each partition. */
  private final List<Integer> committed = new ArrayList<>();

  @TempDir private Path directory;

  @BeforeEach
  void oneServerWithData() throws IOException, InterruptedException {
    freePorts();
    launch(OLD, List.of());
    awaitReady(OLD);
    try (Api api = api(OLD)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "orders")).expect(201);
      for (int request = 0; request < REQUESTS; request++) {
        api.post("/events", someEvents(request)).expect(201);
      }
      JsonNode polled =
          api.get("/events?topic=orders&group=billing&max_events=700&auto_commit=false")
              .expect(200);
      long consumer = polled.required("consumer_id").asLong();
      api.post("/offset", Api.object().put("consumer_id", consumer)).expect(200);
      api.delete("/consumer/" + consumer).expect(204);
      committed.addAll(committed(api));
      assertThat(committed.stream().mapToInt(offset -> offset).sum())
          .isPositive()
          .isEqualTo(polled.required("events").size());
      events.putAll(read(api));
    }
    assertThat(events.values().stream().mapToInt(List::size).sum()).isEqualTo(REQUESTS * EVENTS);
    running.get(OLD).destroy();
    running.get(OLD).waitFor();
  }

  private void freePorts() throws IOException {
    ports.addAll(FreePorts.find(2 * NODES));
    ports.subList(NODES, 2 * NODES).forEach(port -> peers.add("127.0.0.1:" + port));
    peers.sort(null); // nodes are numbered in this order
  }

  private static JsonNode someEvents(int request) {
    var body = Api.object().put("topic", "orders");
    ArrayNode all = body.putArray("events");
    for (int i = 0; i < EVENTS; i++) {
      all.addObject().put("key", "customer-" + i % 97).put("value", request + "-" + i);
    }
    return body;
  }

  private Api api(int node) {
    return new Api(URI.create("http://127.0.0.1:" + ports.get(node - 1)), Duration.ofSeconds(20));
  }

  private Path data(int node) {
    return directory.resolve("node-" + node).resolve("data");
  }

  private void launch(int node, List<String> more) throws IOException {
    Path home = Files.createDirectories(directory.resolve("node-" + node));
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--port", Integer.toString(ports.get(node - 1))));
    arguments.addAll(List.of("--data-dir", data(node).toString()));
    arguments.addAll(more);
    ServerProcess.Command command = new TestServer(home).command(arguments.toArray(String[]::new));
    running.put(node, command.launch());
  }

  private void launchAsNode(int node) throws IOException {
    launch(node, List.of("--peer", peers.get(node - 1), "--join", String.join(",", peers)));
  }

  @AfterEach
  void endAll() throws InterruptedException {
    for (Process process : running.values()) {
      process.destroyForcibly().waitFor();
    }
  }

  private void awaitReady(int node) {
    try (Api api = api(node)) {
      await(() -> api.get("/health/ready").status() == 200);
    }
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(LONG)
        .pollInterval(Duration.ofMillis(10))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(condition);
  }

  private static List<Integer> committed(Api api) throws IOException, InterruptedException {
    List<Integer> offsets = new ArrayList<>();
    api.get("/offset?group=billing&topic=orders")
        .expect(200)
        .required("partitions")
        .forEach(partition -> offsets.add(partition.required("committed").asInt()));
    return offsets;
  }

  private static Map<Integer, List<JsonNode>> read(Api api)
      throws IOException, InterruptedException {
    Map<Integer, List<JsonNode>> all = new TreeMap<>();
    for (JsonNode partition : api.get("/topic/orders").expect(200).required("partitions")) {
      int number = partition.required("partition").asInt();
      List<JsonNode> found = new ArrayList<>();
      while (found.size() < partition.required("end_offset").asInt()) {
        api.get(
                "/events?topic=orders&max_events=10000&partition=%d&offset=%d"
                    .formatted(number, found.size()))
            .expect(200)
            .required("events")
            .forEach(found::add);
      }
      all.put(number, found);
    }
    return all;
  }

  private void assertNodeHasEverything(int node) {
    try (Api api = api(node)) {
      assertThat(answered(() -> read(api))).as("events by node %d", node).isEqualTo(events);
      assertThat(answered(() -> committed(api)))
          .as("commits by node %d", node)
          .isEqualTo(committed);
    }
  }

  /** Returns what a node answers. It refuses requests while the leading node changes. */
  private static <T> T answered(Callable<T> request) {
    return Awaitility.await()
        .atMost(LONG)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(request, _ -> true);
  }

  private void assertEachNodeHasOneBroker() throws IOException {
    for (int node = 1; node <= NODES; node++) {
      awaitReady(node);
      try (var found = Files.list(data(node).resolve("c1"))) {
        assertThat(found.map(path -> path.getFileName().toString()))
            .filteredOn(name -> name.matches("broker-[1-9]"))
            .containsExactly("broker-" + node);
      }
      assertNodeHasEverything(node);
    }
  }

  @Test
  void aServerWithDataBecomesThreeNodesOfWhichOneMayBeLost() throws Exception {
    for (int node = 1; node <= NODES; node++) {
      launchAsNode(node);
    }
    assertEachNodeHasOneBroker();

    running.get(OLD).destroyForcibly().waitFor();

    for (int node : List.of(1, 3)) {
      try (Api api = api(node)) {
        await(() -> api.post("/events", someEvents(node)).status() == 201);
        Map<Integer, List<JsonNode>> now = answered(() -> read(api));
        assertThat(now.values().stream().mapToInt(List::size).sum())
            .isGreaterThan(REQUESTS * EVENTS);
        events.forEach(
            (partition, before) ->
                assertThat(now.get(partition).subList(0, before.size())).isEqualTo(before));
        assertThat(answered(() -> committed(api))).isEqualTo(committed);
      }
    }
  }

  @Test
  void nodesThatAreKilledDuringTheCopyGoOnWithIt() throws Exception {
    for (int node = 1; node <= NODES; node++) {
      launchAsNode(node);
    }
    killOnce(1, data(1).resolve(".arriving"));
    killOnce(OLD, data(3).resolve(".arriving"));

    assertEachNodeHasOneBroker();
  }

  /** Kills a node as soon as a copy has begun, or is over already, and starts it again. */
  private void killOnce(int node, Path copy) throws IOException, InterruptedException {
    await(() -> Files.exists(copy) || Files.exists(copy.resolveSibling(".first-agreement")));
    running.get(node).destroyForcibly().waitFor();
    launchAsNode(node);
  }
}
