package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.testkit.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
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

/** Deployments of more than three processes. */
@Timeout(900)
@Isolated("it measures how long something takes")
@Tag("slow")
class MoreNodesIT {

  private static final String FILLER = "x".repeat(500_000);

  private static final Duration LONG = Duration.ofMinutes(3);
  private static final Duration LOST_AFTER = Duration.ofSeconds(30);

  @AutoClose private LocalNodes nodes;
  @TempDir private Path directory;

  /** The node of each broker at the last balance. */
  private final Map<Integer, Integer> homes = new HashMap<>();

  private ServerProcess.Command command(int id) throws IOException {
    Path home = Files.createDirectories(directory.resolve("node-" + id));
    return new TestServer(home)
        .command(
            "--port",
            "0",
            "--data-dir",
            home.resolve("data").toString(),
            "--node-lost-after",
            LOST_AFTER.toSeconds() + "s");
  }

  @Test
  void fromThreeNodesToSixAndBackNothingIsLostDoubledOrOutOfOrder() throws Exception {
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), LONG);
    try (NumberedLoad load = new NumberedLoad(nodes, 9)) {
      fill(load, 9);
      awaitBalance(load, 3);
      nodes.add(command(4));
      awaitBalance(load, 4);
      nodes.add(command(5));
      long begunNanos = System.nanoTime();
      nodes.add(command(6));
      nodes.node(4).kill();
      nodes.restart(4);
      awaitBalance(load, 6, begunNanos);
      nodes.node(2).kill(); // for good, with its disk
      begunNanos = System.nanoTime() + LOST_AFTER.toNanos();
      awaitBalance(load, 5, begunNanos);
      begunNanos = System.nanoTime();
      for (int id : List.of(2, 1, 3)) {
        load.ask(api -> api.post("/node/" + id + "/drain", Api.object())).expect(200);
      }
      for (int id : List.of(2, 1, 3)) {
        Awaitility.await()
            .atMost(LONG)
            .until(() -> load.ask(api -> api.delete("/node/" + id)).status() != 409);
        nodes.node(id).kill();
      }
      awaitBalance(load, 3, begunNanos);
      finish(load);
    }
  }

  @Test
  void oneCellBecomesFourOnSixNodes() throws Exception {
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), LONG);
    try (NumberedLoad load = new NumberedLoad(nodes, 3)) {
      long eventsEach = fill(load, 12);
      split(load, 6);
      awaitBalance(load, 3);
      for (int id = 4; id <= 6; id++) {
        nodes.add(command(id));
      }
      awaitBalance(load, 6);
      split(load, 12);
      awaitBalance(load, 6);
      finish(load);
      try (Api api = new Api(nodes.node(6).url(), LONG)) {
        for (int partition = 0; partition < 12; partition++) {
          assertThat(read(api, partition)).isEqualTo(eventsEach);
        }
      }
    }
  }

  /** Kills one node or all, at a random moment of the split. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSplitThatIsKilledIsFinished(boolean killsAll) throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), LONG);
    try (NumberedLoad load = new NumberedLoad(nodes, 3);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      awaitBalance(load, 3);
      Future<?> splitting = threads.submit(() -> split(load, 9));
      LoadPause.pause(Duration.ofMillis(300 + random.nextInt(1200)));
      List<Integer> victims = killsAll ? List.of(1, 2, 3) : List.of(1 + random.nextInt(3));
      for (int id : victims) {
        nodes.node(id).kill();
      }
      if (!killsAll) { // It misses the end, and its new brokers may have to be rebuilt.
        LoadPause.pause(Duration.ofSeconds(70));
      }
      for (Future<?> start :
          victims.stream()
              .map(
                  id ->
                      threads.submit(
                          () -> {
                            nodes.restart(id);
                            return id;
                          }))
              .toList()) {
        start.get();
      }
      splitting.get();
      awaitBalance(load, 3);
      finish(load);
    }
  }

  /** The first cell is left on node 1 only, and the second one on node 2 only. */
  @Test
  void theLastBrokersOfAllCellsGoOnInOneServer() throws Exception {
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), LONG);
    long eventsEach;
    try (Api api = new Api(nodes.node(1).url(), LONG)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      eventsEach = fill(api, 6, 6_000_000);
      Awaitility.await()
          .atMost(LONG)
          .until(
              () -> api.patch("/cluster/c1", Api.object().put("num_brokers", 6)).status() == 200);
      Awaitility.await()
          .atMost(LONG)
          .untilAsserted(
              () ->
                  assertThat(api.get("/node").body().findValuesAsString("in_sync"))
                      .hasSize(6)
                      .containsOnly("true"));
    }
    nodes.close();
    TestServer left = new TestServer(directory.resolve("node-1"));
    Files.move(left.dataDirectory().resolve("c1/broker-4"), directory.resolve("lost"));

    for (String step :
        List.of(
            "--standalone",
            "--log-directory=c1 --broker=5 --adopt=../node-2/data/c1/broker-5",
            "--cluster=c1 --all-groups --from-broker=1",
            "--cluster=c1 --all-groups --from-broker=5")) {
      TestServer.Ended ended = left.recover(("--data-dir=data --execute " + step).split(" ", -1));
      assertThat(ended.exitCode()).as(ended.printed()).isZero();
    }

    try (ServerProcess alone = left.start();
        Api api = new Api(alone.url(), LONG)) {
      TestServer.awaitReady(alone, api);
      for (int partition = 0; partition < 6; partition++) {
        api.post(
                "/events",
                Api.object()
                    .put("topic", "large")
                    .put("partition", partition)
                    .put("value", eventsEach + FILLER))
            .expect(201);
        assertThat(read(api, partition)).isEqualTo(eventsEach + 1);
      }
      try (InputStream backup = alone.url().resolve("/cluster/c1/backup").toURL().openStream()) {
        api.post("/restore?topics=large&as=again", "application/x-tar", backup.readAllBytes())
            .expect(201);
      }
    }
  }

  private static void split(NumberedLoad load, int brokers) {
    Awaitility.await()
        .atMost(LONG)
        .untilAsserted(
            () ->
                assertThat(
                        load.ask(
                            api ->
                                api.patch("/cluster/c1", Api.object().put("num_brokers", brokers))))
                    .matches(reply -> reply.status() == 200));
  }

  private void finish(NumberedLoad load) throws Exception {
    for (int id = 1; id <= nodes.all().size(); id++) {
      Files.readAllLines(nodes.command(id).log()).stream()
          .filter(line -> line.contains("broker copied"))
          .forEach(System.out::println);
    }
    System.out.println("events: " + load.finish());
    assertThat(
            load.ask(api -> api.get("/cluster/c1/check?topic=t"))
                .expect(200)
                .required("equal")
                .asBoolean())
        .isTrue();
  }

  /**
   * Gives the brokers something to carry: {@code -Dottla.megabytes} in all. Returns the number of
   * events in each partition.
   */
  private long fill(NumberedLoad load, int partitions) throws Exception {
    try (Api api = new Api(nodes.node(1).url(), LONG)) {
      long eventsEach =
          fill(api, partitions, Integer.getInteger("ottla.megabytes", 300) * 1_000_000L);
      System.out.printf("filled, longest ack %d ms%n", load.longestAck().toMillis());
      return eventsEach;
    }
  }

  private static long fill(Api api, int partitions, long bytes) throws Exception {
    long eventsEach = Math.ceilDiv(bytes, partitions * FILLER.length());
    api.post(
            "/topic",
            Api.object()
                .put("name", "large")
                .put("partitions", partitions)
                .put("compression", "none"))
        .expect(201);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<?> one :
          IntStream.range(0, partitions)
              .mapToObj(
                  partition -> threads.submit(() -> fillPartition(api, partition, eventsEach)))
              .toList()) {
        one.get();
      }
    }
    return eventsEach;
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
   * Waits until so many nodes have about as many whole brokers. Times are only printed, as this
   * machine may be busy.
   */
  private void awaitBalance(NumberedLoad load, int count) throws Exception {
    awaitBalance(load, count, System.nanoTime());
  }

  private void awaitBalance(NumberedLoad load, int count, long begunNanos) throws Exception {
    // A second request could reach a node that has not heard the size of a moved broker yet.
    AtomicReference<JsonNode> balanced = new AtomicReference<>();
    Awaitility.await()
        .atMost(LONG)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(
            () -> {
              JsonNode all = load.ask(api -> api.get("/node")).expect(200);
              int brokers = all.findValues("in_sync").size();
              assertThat(all.required("moves")).isEmpty();
              assertThat(all.findValuesAsString("in_sync")).as("%s", all).containsOnly("true");
              assertThat(
                      all.findValues("brokers").stream()
                          .map(JsonNode::size)
                          .filter(size -> size > 0))
                  .as("%s", all)
                  .hasSize(count)
                  .allMatch(
                      size -> size <= Math.ceilDiv(brokers, count) && size >= brokers / count);
              balanced.set(all);
            });
    double seconds = (System.nanoTime() - begunNanos) / 1e9;
    long movedBytes = 0;
    for (JsonNode node : Objects.requireNonNull(balanced.get()).required("nodes")) {
      int id = node.required("id").asInt();
      for (JsonNode broker : node.required("brokers")) {
        Integer before = homes.put(broker.required("id").asInt(), id);
        movedBytes += before == null || before == id ? 0 : broker.required("size_bytes").asLong();
      }
    }
    System.out.printf(
        "%d nodes: %d MiB balanced in %.1f s, %.0f MiB/s, longest ack %d ms%n",
        count,
        movedBytes >> 20,
        seconds,
        (movedBytes >> 20) / seconds,
        load.longestAck().toMillis());
  }

  @Test
  void aTopicThatIsLargerThanAnyDiskIsWholeOnSixNodes() throws Exception {
    // Events take three quarters of each disk. The journals and the usual reserve would need more
    // than the rest.
    long diskBytes = 2L << 30;
    List<ServerProcess.Command> commands = new ArrayList<>();
    Assumptions.assumeTrue(
        new ProcessBuilder("sh", "-c", "unshare -m true").start().waitFor() == 0,
        "small disks need root");
    Assumptions.assumeTrue(
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize()
            > 10 * diskBytes,
        "the disks are in memory");
    for (int id = 1; id <= 6; id++) {
      ServerProcess.Command plain = command(id);
      var mount =
          List.of(
              "unshare",
              "-m",
              "sh",
              "-c",
              "mkdir -p data && mount -t tmpfs -o size=" + diskBytes + " tmpfs data && exec \"$@\"",
              "-");
      commands.add(
          new ServerProcess.Command(
              mount,
              plain.classPath(),
              plain.jvmOptions(),
              Stream.concat(plain.arguments().stream(), Stream.of("--disk-reserve-mib", "32"))
                  .toList(),
              plain.workingDirectory(),
              plain.log()));
    }
    nodes = LocalNodes.start(commands, LONG);

    try (Api api = new Api(nodes.node(5).url(), LONG)) {
      api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 6)).expect(201);
      long eventsEach = fill(api, 6, diskBytes * 3 / 2);
      for (int partition = 0; partition < 6; partition++) {
        assertThat(read(api, partition)).isEqualTo(eventsEach);
      }
      assertThat(api.get("/node").expect(200).findValuesAsString("in_sync"))
          .hasSize(6)
          .containsOnly("true");
    }
  }

  /** Returns how many of the large events are there in their order. */
  private static long read(Api api, int partition) throws IOException, InterruptedException {
    long offset = 0;
    JsonNode page;
    do {
      page =
          api.get("/events?topic=large&partition=%d&offset=%d".formatted(partition, offset))
              .expect(200)
              .required("events");
      for (JsonNode one : page) {
        assertThat(one.required("value").asString().equals(offset + FILLER))
            .as("offset %d", offset)
            .isTrue();
        offset++;
      }
    } while (!page.isEmpty());
    return offset;
  }
}
