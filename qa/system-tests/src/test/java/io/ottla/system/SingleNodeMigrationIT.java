package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.ServerProcess;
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

/**
 * Tests the migration of a standalone server with data to node 2 of a three-node deployment. Each
 * node is a local process.
 */
@Tag("soak")
class SingleNodeMigrationIT {
  private static final int NODES = 3;
  private static final int ORIGINAL_NODE = 2;
  private static final int REQUESTS = 20;
  private static final int EVENTS_PER_REQUEST = 250;

  private final List<Integer> ports = new ArrayList<>();
  private final List<String> peers = new ArrayList<>();
  private final Map<Integer, Process> processes = new TreeMap<>();

  /**
   * The events of each partition as read before the migration, with offset, key, value, headers and
   * timestamp.
   */
  private final Map<Integer, List<JsonNode>> expectedEvents = new TreeMap<>();

  /** The group's committed offset for each partition before the migration. */
  private final List<Integer> expectedOffsets = new ArrayList<>();

  @TempDir private Path directory;

  @BeforeEach
  void populateStandaloneServer() throws IOException, InterruptedException {
    allocatePorts();
    launch(ORIGINAL_NODE, List.of());
    awaitReady(ORIGINAL_NODE);
    try (Api api = api(ORIGINAL_NODE)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "orders")).expect(201);
      for (int request = 0; request < REQUESTS; request++) {
        api.post("/events", eventBatch(request)).expect(201);
      }
      JsonNode poll =
          api.get("/events?topic=orders&group=billing&max_events=700&auto_commit=false")
              .expect(200);
      long consumerId = poll.required("consumer_id").asLong();
      api.post("/offset", Api.object().put("consumer_id", consumerId)).expect(200);
      api.delete("/consumer/" + consumerId).expect(204);
      expectedOffsets.addAll(committedOffsets(api));
      assertThat(expectedOffsets.stream().mapToInt(offset -> offset).sum())
          .isPositive()
          .isEqualTo(poll.required("events").size());
      expectedEvents.putAll(readAllEvents(api));
    }
    assertThat(expectedEvents.values().stream().mapToInt(List::size).sum())
        .isEqualTo(REQUESTS * EVENTS_PER_REQUEST);
    processes.get(ORIGINAL_NODE).destroy();
    processes.get(ORIGINAL_NODE).waitFor();
  }

  private void allocatePorts() throws IOException {
    ports.addAll(FreePorts.find(2 * NODES));
    ports.subList(NODES, 2 * NODES).forEach(port -> peers.add("127.0.0.1:" + port));
    peers.sort(null); // nodes are numbered in this order
  }

  private static JsonNode eventBatch(int request) {
    var body = Api.object().put("topic", "orders");
    ArrayNode events = body.putArray("events");
    for (int i = 0; i < EVENTS_PER_REQUEST; i++) {
      events.addObject().put("key", "customer-" + i % 97).put("value", request + "-" + i);
    }
    return body;
  }

  private Api api(int node) {
    return new Api(URI.create("http://127.0.0.1:" + ports.get(node - 1)));
  }

  private Path dataDirectory(int node) {
    return directory.resolve("node-" + node).resolve("data");
  }

  private void launch(int node, List<String> extraArguments) throws IOException {
    Path nodeDirectory = Files.createDirectories(directory.resolve("node-" + node));
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--port", Integer.toString(ports.get(node - 1))));
    arguments.addAll(List.of("--data-dir", dataDirectory(node).toString()));
    arguments.addAll(extraArguments);
    ServerProcess.Command command =
        new TestServer(nodeDirectory).command(arguments.toArray(String[]::new));
    processes.put(node, command.launch());
  }

  private void launchAsNode(int node) throws IOException {
    launch(node, List.of("--peer", peers.get(node - 1), "--join", String.join(",", peers)));
  }

  @AfterEach
  void killAllNodes() throws InterruptedException {
    for (Process process : processes.values()) {
      process.destroyForcibly().waitFor();
    }
  }

  private void awaitReady(int node) {
    try (Api api = api(node)) {
      await(() -> api.get("/health/ready?scope=node").status() == 200);
    }
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(condition);
  }

  private static List<Integer> committedOffsets(Api api) throws IOException, InterruptedException {
    List<Integer> offsets = new ArrayList<>();
    api.get("/offset?group=billing&topic=orders")
        .expect(200)
        .required("partitions")
        .forEach(partition -> offsets.add(partition.required("committed").asInt()));
    return offsets;
  }

  private static Map<Integer, List<JsonNode>> readAllEvents(Api api)
      throws IOException, InterruptedException {
    Map<Integer, List<JsonNode>> byPartition = new TreeMap<>();
    for (JsonNode partition : api.get("/topic/orders").expect(200).required("partition_details")) {
      int number = partition.required("partition").asInt();
      List<JsonNode> events = new ArrayList<>();
      while (events.size() < partition.required("end_offset").asInt()) {
        api.get(
                "/events?topic=orders&max_events=10000&partition=%d&offset=%d"
                    .formatted(number, events.size()))
            .expect(200)
            .required("events")
            .forEach(events::add);
      }
      byPartition.put(number, events);
    }
    return byPartition;
  }

  private void assertNodeServesAllData(int node) {
    try (Api api = api(node)) {
      assertThat(withRetries(() -> readAllEvents(api)))
          .as("events read from node %d", node)
          .isEqualTo(expectedEvents);
      assertThat(withRetries(() -> committedOffsets(api)))
          .as("committed offsets read from node %d", node)
          .isEqualTo(expectedOffsets);
    }
  }

  /** Retries a request until it succeeds. Nodes reject requests during a controller failover. */
  private static <T> T withRetries(Callable<T> request) {
    return Awaitility.await()
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(request, _ -> true);
  }

  private void assertEachNodeHasOneBroker() throws IOException {
    for (int node = 1; node <= NODES; node++) {
      awaitReady(node);
      try (var entries = Files.list(dataDirectory(node).resolve("c1"))) {
        assertThat(entries.map(path -> path.getFileName().toString()))
            .filteredOn(name -> name.matches("broker-[1-9]"))
            .containsExactly("broker-" + node);
      }
      assertNodeServesAllData(node);
    }
  }

  @Test
  void migratesToThreeNodesAndSurvivesLossOfOriginalNode() throws Exception {
    for (int node = 1; node <= NODES; node++) {
      launchAsNode(node);
    }
    assertEachNodeHasOneBroker();

    processes.get(ORIGINAL_NODE).destroyForcibly().waitFor();

    for (int node : List.of(1, 3)) {
      try (Api api = api(node)) {
        await(() -> api.post("/events", eventBatch(node)).status() == 201);
        Map<Integer, List<JsonNode>> current = withRetries(() -> readAllEvents(api));
        assertThat(current.values().stream().mapToInt(List::size).sum())
            .isGreaterThan(REQUESTS * EVENTS_PER_REQUEST);
        expectedEvents.forEach((partition, before) ->
            assertThat(current.get(partition).subList(0, before.size())).isEqualTo(before));
        assertThat(withRetries(() -> committedOffsets(api))).isEqualTo(expectedOffsets);
      }
    }
  }

  @Test
  void migrationResumesAfterNodesAreKilledDuringCopy() throws Exception {
    for (int node = 1; node <= NODES; node++) {
      launchAsNode(node);
    }
    killDuringCopy(1, dataDirectory(1).resolve(".partial"));
    killDuringCopy(ORIGINAL_NODE, dataDirectory(3).resolve(".partial"));

    assertEachNodeHasOneBroker();
  }

  /**
   * Waits until the copy of a broker directory has started or finished, then kills and restarts the
   * given node.
   */
  private void killDuringCopy(int node, Path stagingDirectory)
      throws IOException, InterruptedException {
    await(() ->
        Files.exists(stagingDirectory)
            || Files.exists(stagingDirectory.resolveSibling(".bootstrap-state")));
    processes.get(node).destroyForcibly().waitFor();
    launchAsNode(node);
  }
}
