package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests adding and removing nodes and splitting cells, in deployments of up to six local processes.
 *
 * <p>A single copy usually reaches its throttle rate, but two concurrent copies among six nodes can
 * be CPU-bound on a small machine. Each reassignment takes about two seconds in addition to the
 * copy.
 */
@Timeout(900)
@Isolated("timing-sensitive")
@Tag("soak")
class ScaleOutIT {

  private static final String FILLER = "x".repeat(500_000);

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration NODE_LOST_AFTER = Duration.ofSeconds(30);

  @AutoClose private LocalNodes nodes;
  @TempDir private Path directory;

  /** The node assigned to each broker when the deployment was last balanced. */
  private final Map<Integer, Integer> nodeByBroker = new HashMap<>();

  private ServerProcess.Command command(int id) throws IOException {
    Path nodeDirectory = Files.createDirectories(directory.resolve("node-" + id));
    return new TestServer(nodeDirectory)
        .command(
            "--port",
            "0",
            "--data-dir",
            nodeDirectory.resolve("data").toString(),
            "--node-lost-after",
            NODE_LOST_AFTER.toSeconds() + "s");
  }

  @Test
  void scalesToSixNodesAndBackWithoutLossDuplicatesOrReordering() throws Exception {
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), TIMEOUT);
    try (NumberedLoad load = new NumberedLoad(nodes, 9)) {
      fill(load, 9);
      awaitBalance(load, 3);
      nodes.add(command(4));
      awaitBalance(load, 4);
      nodes.add(command(5));
      long startNanos = System.nanoTime();
      nodes.add(command(6));
      nodes.node(4).kill();
      nodes.restart(4);
      awaitBalance(load, 6, startNanos);
      nodes.node(2).kill(); // permanent loss of the node and its disk
      startNanos = System.nanoTime() + NODE_LOST_AFTER.toNanos();
      awaitBalance(load, 5, startNanos);
      startNanos = System.nanoTime();
      for (int id : List.of(2, 1, 3)) {
        load.sendWithRetries(api -> api.post("/node/" + id + "/drain", Api.object())).expect(200);
      }
      for (int id : List.of(2, 1, 3)) {
        Awaitility.await()
            .atMost(TIMEOUT)
            .until(() -> load.sendWithRetries(api -> api.delete("/node/" + id)).status() != 409);
        nodes.node(id).kill();
      }
      awaitBalance(load, 3, startNanos);
      finishAndVerify(load);
    }
  }

  @Test
  void splitsOneCellIntoFourOnSixNodes() throws Exception {
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), TIMEOUT);
    try (NumberedLoad load = new NumberedLoad(nodes, 3)) {
      long eventsPerPartition = fill(load, 12);
      split(load, 6);
      awaitBalance(load, 3);
      for (int id = 4; id <= 6; id++) {
        nodes.add(command(id));
      }
      awaitBalance(load, 6);
      split(load, 12);
      awaitBalance(load, 6);
      finishAndVerify(load);
      try (Api api = new Api(nodes.node(6).url(), TIMEOUT)) {
        for (int partition = 0; partition < 12; partition++) {
          assertThat(verifyAndCount(api, partition)).isEqualTo(eventsPerPartition);
        }
      }
    }
  }

  /** Kills one node or all nodes at a random point during the split. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void splitCompletesAfterNodesAreKilled(boolean killAll) throws Exception {
    long seed = Seeds.current();
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), TIMEOUT);
    try (NumberedLoad load = new NumberedLoad(nodes, 3);
        var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      awaitBalance(load, 3);
      Future<?> splitTask = executor.submit(() -> split(load, 9));
      LoadPause.pause(Duration.ofMillis(300 + random.nextInt(1200)));
      List<Integer> victims = killAll ? List.of(1, 2, 3) : List.of(1 + random.nextInt(3));
      for (int id : victims) {
        nodes.node(id).kill();
      }
      // The node stays down past the end of the split, so its new brokers may have to be rebuilt.
      if (!killAll) {
        LoadPause.pause(Duration.ofSeconds(70));
      }
      for (Future<?> restart :
          victims.stream()
              .map(id ->
                  executor.submit(() -> {
                    nodes.restart(id);
                    return id;
                  }))
              .toList()) {
        restart.get();
      }
      splitTask.get();
      awaitBalance(load, 3);
      finishAndVerify(load);
    }
  }

  private static void split(NumberedLoad load, int brokers) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(
                    load.sendWithRetries(
                        api -> api.patch("/cluster/c1", Api.object().put("num_brokers", brokers))))
                .matches(reply -> reply.status() == 200));
  }

  private void finishAndVerify(NumberedLoad load) throws Exception {
    for (int id = 1; id <= nodes.all().size(); id++) {
      Files.readAllLines(nodes.command(id).log()).stream()
          .filter(line -> line.contains("broker copied"))
          .forEach(System.out::println);
    }
    System.out.println("events: " + load.finish());
    assertThat(
            load.sendWithRetries(api -> api.get("/cluster/c1/check?topic=t"))
                .expect(200)
                .required("equal")
                .asBoolean())
        .isTrue();
  }

  /**
   * Writes a total of {@code -Dottla.megabytes} so that reassignments have data to copy. Returns
   * the number of events per partition.
   */
  private long fill(NumberedLoad load, int partitions) throws Exception {
    try (Api api = new Api(nodes.node(1).url(), TIMEOUT)) {
      long eventsPerPartition =
          fill(api, partitions, Integer.getInteger("ottla.megabytes", 300) * 1_000_000L);
      System.out.printf(
          "topic filled, max ack latency %d ms%n", load.takeMaxAckLatency().toMillis());
      return eventsPerPartition;
    }
  }

  private static long fill(Api api, int partitions, long bytes) throws Exception {
    long eventsPerPartition = Math.ceilDiv(bytes, partitions * FILLER.length());
    api.post(
            "/topic",
            Api.object()
                .put("name", "large")
                .put("partitions", partitions)
                .put("compression", "none"))
        .expect(201);
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<?> task :
          IntStream.range(0, partitions)
              .mapToObj(partition ->
                  executor.submit(() -> fillPartition(api, partition, eventsPerPartition)))
              .toList()) {
        task.get();
      }
    }
    return eventsPerPartition;
  }

  private static Void fillPartition(Api api, int partition, long events) throws Exception {
    for (int i = 0; i < events; i++) {
      api.post(
              "/events",
              Api.object()
                  .put("topic", "large")
                  .put("partition", partition)
                  .put("value", i + FILLER))
          .expect(201);
    }
    return null;
  }

  /**
   * Waits until all brokers are in sync and evenly distributed over the given number of nodes. The
   * duration is printed but not asserted, because the machine may be busy.
   */
  private void awaitBalance(NumberedLoad load, int nodeCount) throws Exception {
    awaitBalance(load, nodeCount, System.nanoTime());
  }

  private void awaitBalance(NumberedLoad load, int nodeCount, long startNanos) throws Exception {
    // Keep the response that passed the check. A second request could reach a node that has not yet
    // received the size of a reassigned broker.
    AtomicReference<JsonNode> balancedStatus = new AtomicReference<>();
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() -> {
          JsonNode status = load.sendWithRetries(api -> api.get("/node")).expect(200);
          int brokers = status.findValues("in_sync").size();
          assertThat(status.required("moves")).isEmpty();
          assertThat(status.findValuesAsString("in_sync")).as("%s", status).containsOnly("true");
          assertThat(
                  status.findValues("brokers").stream()
                      .map(JsonNode::size)
                      .filter(size -> size > 0))
              .as("%s", status)
              .hasSize(nodeCount)
              .allMatch(
                  size -> size <= Math.ceilDiv(brokers, nodeCount) && size >= brokers / nodeCount);
          balancedStatus.set(status);
        });
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    long movedBytes = 0;
    for (JsonNode node : Objects.requireNonNull(balancedStatus.get()).required("nodes")) {
      int id = node.required("id").asInt();
      for (JsonNode broker : node.required("brokers")) {
        Integer previousNode = nodeByBroker.put(broker.required("id").asInt(), id);
        movedBytes +=
            previousNode == null || previousNode == id ? 0 : broker.required("size_bytes").asLong();
      }
    }
    System.out.printf(
        "%d nodes: %d MiB rebalanced in %.1f s, %.0f MiB/s, max ack latency %d ms%n",
        nodeCount,
        movedBytes >> 20,
        seconds,
        (movedBytes >> 20) / seconds,
        load.takeMaxAckLatency().toMillis());
  }

  @Test
  void sixNodesStoreTopicLargerThanAnySingleDisk() throws Exception {
    // Events fill three quarters of each disk. The rest is too small for the journals plus the
    // default disk reserve, so the reserve is lowered.
    long diskBytes = 2L << 30;
    List<ServerProcess.Command> commands = new ArrayList<>();
    Assumptions.assumeTrue(
        new ProcessBuilder("sh", "-c", "unshare -m true").start().waitFor() == 0,
        "mounting small disks requires root");
    Assumptions.assumeTrue(
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize()
            > 10 * diskBytes,
        "not enough memory for the tmpfs disks");
    for (int id = 1; id <= 6; id++) {
      ServerProcess.Command base = command(id);
      var launcher =
          List.of(
              "unshare",
              "-m",
              "sh",
              "-c",
              "mkdir -p data && mount -t tmpfs -o size=" + diskBytes + " tmpfs data && exec \"$@\"",
              "-");
      commands.add(
          new ServerProcess.Command(
              launcher,
              base.classPath(),
              base.jvmOptions(),
              Stream.concat(base.arguments().stream(), Stream.of("--disk-reserve", "32MiB"))
                  .toList(),
              base.workingDirectory(),
              base.log()));
    }
    nodes = LocalNodes.start(commands, TIMEOUT);

    try (Api api = new Api(nodes.node(5).url(), TIMEOUT)) {
      api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 6)).expect(201);
      long eventsPerPartition = fill(api, 6, diskBytes * 3 / 2);
      for (int partition = 0; partition < 6; partition++) {
        assertThat(verifyAndCount(api, partition)).isEqualTo(eventsPerPartition);
      }
      assertThat(api.get("/node").expect(200).findValuesAsString("in_sync"))
          .hasSize(6)
          .containsOnly("true");
    }
  }

  /**
   * Reads a partition of topic {@code large}, asserts that its events are in order, and returns
   * their count.
   */
  private static long verifyAndCount(Api api, int partition)
      throws IOException, InterruptedException {
    long offset = 0;
    JsonNode page;
    do {
      page =
          api.get("/events?topic=large&partition=%d&offset=%d".formatted(partition, offset))
              .expect(200)
              .required("events");
      for (JsonNode event : page) {
        assertThat(event.required("value").asString().equals(offset + FILLER))
            .as("offset %d", offset)
            .isTrue();
        offset++;
      }
    } while (!page.isEmpty());
    return offset;
  }
}
