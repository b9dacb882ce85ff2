package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.testkit.Api;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Deployments of more than three processes. */
@Timeout(900)
class MoreNodesIT {
  /**
   * A journal is purged by 256 entries. With larger events, the journals would fill small disks.
   */
  private static final String FILLER = "x".repeat(100_000);

  private static final Duration LONG = Duration.ofMinutes(3);

  @AutoClose private LocalNodes nodes;
  @TempDir private Path directory;

  private ServerProcess.Command command(int id) throws IOException {
    Path home = Files.createDirectories(directory.resolve("node-" + id));
    return new TestServer(home)
        .command(
            "--port",
            "0",
            "--data-dir",
            home.resolve("data").toString(),
            "--node-lost-after",
            "30s");
  }

  @Test
  void fromThreeNodesToSixAndBackNothingIsLostDoubledOrOutOfOrder() throws Exception {
    nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), LONG);
    try (NumberedLoad load = new NumberedLoad(nodes)) {
      awaitBalance(load, 3);
      nodes.add(command(4));
      awaitBalance(load, 4);
      nodes.add(command(5));
      nodes.add(command(6));
      nodes.node(4).kill();
      nodes.restart(4);
      awaitBalance(load, 6);
      nodes.node(2).kill(); // for good, with its disk
      awaitBalance(load, 5);
      for (int id : List.of(2, 1, 3)) {
        load.ask(api -> api.post("/node/" + id + "/drain", Api.object())).expect(200);
        Awaitility.await()
            .atMost(LONG)
            .until(() -> load.ask(api -> api.delete("/node/" + id)).status() != 409);
        nodes.node(id).kill();
      }
      awaitBalance(load, 3);
      System.out.println("events: " + load.finish());
      assertThat(
              load.ask(api -> api.get("/cluster/c1/check"))
                  .expect(200)
                  .required("equal")
                  .asBoolean())
          .isTrue();
    }
  }

  /**
   * Waits until so many nodes have about as many whole brokers. Times are only printed, as this
   * machine may be busy.
   */
  private static void awaitBalance(NumberedLoad load, int count) {
    long begunNanos = System.nanoTime();
    Awaitility.await()
        .atMost(LONG)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(
            () -> {
              JsonNode all = load.ask(api -> api.get("/node")).expect(200);
              assertThat(all.required("moves")).isEmpty();
              assertThat(all.findValuesAsString("whole")).as("%s", all).containsOnly("true");
              assertThat(
                      all.findValues("brokers").stream()
                          .map(JsonNode::size)
                          .filter(size -> size > 0))
                  .as("%s", all)
                  .hasSize(count)
                  .allMatch(size -> size <= Math.ceilDiv(9, count) && size >= 9 / count);
            });
    System.out.printf(
        "%d nodes: balanced after %d ms, longest ack %d ms%n",
        count, (System.nanoTime() - begunNanos) / 1_000_000, load.longestAck().toMillis());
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
    long eventsEach = Math.ceilDiv(diskBytes * 3 / 2, 6 * FILLER.length());
    try (Api api = new Api(nodes.node(5).url(), LONG)) {
      api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 6)).expect(201);
      api.post(
              "/topic",
              Api.object().put("name", "t").put("partitions", 6).put("compression", "none"))
          .expect(201);
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        List<Callable<Long>> partitions =
            IntStream.range(0, 6)
                .<Callable<Long>>mapToObj(one -> () -> fillAndRead(api, one, eventsEach))
                .toList();
        for (Future<Long> read : threads.invokeAll(partitions)) {
          assertThat(read.get()).isEqualTo(eventsEach);
        }
      }
      assertThat(api.get("/node").expect(200).findValuesAsString("whole"))
          .hasSize(6)
          .containsOnly("true");
    }
  }

  /** Publishes numbered events, and returns how many it reads back in their order. */
  private static long fillAndRead(Api api, int partition, long events)
      throws IOException, InterruptedException {
    var event = Api.object().put("topic", "t").put("partition", partition);
    for (int i = 0; i < events; i++) {
      api.post("/events", event.put("value", i + FILLER)).expect(201);
    }
    long offset = 0;
    JsonNode page;
    do {
      page =
          api.get("/events?topic=t&partition=%d&offset=%d".formatted(partition, offset))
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
