package io.ottla.benchmarks.nodes;

import io.ottla.benchmarks.load.PositiveCount;
import io.ottla.benchmarks.nodes.MultiNodeLoad.TimedAck;
import io.ottla.benchmarks.nodes.ScalingResults.Measurement;
import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * {@code ./ottla bench nodes}: measures scalability. Adding nodes on one machine adds no capacity,
 * so the benchmark measures CPU time per event, and throughput with each node capped at a fraction
 * of a CPU.
 */
@Command(
    name = "nodes",
    description = {
      "Measures how per-node CPU time per event falls as nodes are added, and the impact of a"
          + " node failure. Uses one broker and four partitions per node.",
      "Stability: internal."
    })
public final class NodesBench implements Callable<Integer> {
  private static final int PARTITIONS_PER_NODE = 4;
  private static final int BATCH_SIZE = 200;

  @Option(
      names = "--nodes",
      converter = PositiveCount.class,
      split = ",",
      defaultValue = "3,6,9",
      description = "Node counts to measure, in multiples of three. Default: ${DEFAULT-VALUE}.")
  private List<Integer> nodeCounts = List.of();

  @Option(
      names = "--rate",
      converter = PositiveCount.class,
      defaultValue = "2000",
      description =
          "Events per second per node while CPU time is measured. Default: ${DEFAULT-VALUE}.")
  private int rate;

  @Option(
      names = "--cpu",
      defaultValue = "0.15",
      description =
          "Fraction of a CPU that each node may use while maximum throughput is measured."
              + " Requires root and cgroups v1. Default: ${DEFAULT-VALUE}.")
  private double cpuQuota;

  @Option(
      names = "--seconds",
      converter = PositiveCount.class,
      defaultValue = "10",
      description =
          "Duration of each measurement, in seconds. The warm-up is twice as long. Default:"
              + " ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "3",
      description = "Number of measurements per node count. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--at-once",
      description =
          "Run all node counts concurrently, so that they see the same machine conditions. The"
              + " sum of their CPU quotas must not exceed the available CPUs.")
  private boolean concurrent;

  private final ScalingResults results = new ScalingResults();

  @Override
  public Integer call() throws ExecutionException, InterruptedException {
    System.out.println(
        "nodes protocol  rate reached  busiest us/event    capped ev/s  throttled  failures");
    for (int round = 0; round < rounds; round++) {
      for (List<Integer> sizes :
          concurrent ? List.of(nodeCounts) : nodeCounts.stream().map(List::of).toList()) {
        runConcurrently(sizes);
      }
    }
    results.print(nodeCounts);
    return 0;
  }

  /**
   * Measures one deployment of each size concurrently. Always starts new nodes, because idle
   * deployments would take CPU from those being measured.
   */
  private void runConcurrently(List<Integer> sizes)
      throws ExecutionException, InterruptedException {
    Phaser barrier = new Phaser(sizes.size());
    List<Callable<Void>> deployments = new ArrayList<>();
    for (int count : sizes) {
      deployments.add(() -> {
        try {
          deployAndMeasure(count, barrier);
          return null;
        } finally {
          barrier.arriveAndDeregister();
        }
      });
    }
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      for (Future<Void> future : executor.invokeAll(deployments)) {
        future.get();
      }
    }
  }

  private void deployAndMeasure(int count, Phaser barrier)
      throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    Path directory = Files.createTempDirectory("ottla-nodes-");
    PackagedServer packaged = PackagedServer.find(Path.of(System.getProperty("ottla.home", ".")));
    for (int id = 1; id <= count; id++) {
      Path nodeDirectory = Files.createDirectory(directory.resolve("node-" + id));
      commands.add(
          new ServerProcess.Command(
              // A package has no build directory.
              packaged.exists() ? packaged.classPath() : System.getProperty("java.class.path"),
              packaged.jvmOptions(),
              List.of("--port", "0", "--data-dir", nodeDirectory.resolve("data").toString()),
              nodeDirectory,
              nodeDirectory.resolve("server.log")));
    }
    try (LocalNodes nodes = LocalNodes.start(commands, Duration.ofMinutes(3));
        Api api = new Api(nodes.node(1).url(), Duration.ofMinutes(2))) {
      measure(nodes, api, barrier);
    } finally {
      try (Stream<Path> paths = Files.walk(directory)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private void measure(LocalNodes nodes, Api api, Phaser barrier)
      throws IOException, InterruptedException {
    List<URI> urls = nodes.all().stream().map(ServerProcess::url).toList();
    int partitions = PARTITIONS_PER_NODE * urls.size();
    JsonNode cluster =
        api.post(
                "/cluster",
                Api.object().put("name", "c").put("num_brokers", urls.size()).put("kafka_port", 0))
            .expect(201);
    api.post(
            "/topic",
            Api.object()
                .put("name", MultiNodeLoad.TOPIC)
                .put("partitions", partitions)
                .put("compression", "none"))
        .expect(201);
    barrier.arriveAndAwaitAdvance();
    try (var load =
        new MultiNodeLoad(
            urls,
            partitions,
            BATCH_SIZE,
            Optional.of(
                "127.0.0.1:" + cluster.required("brokers").findValue("kafka_port").asInt()))) {
      measure("kafka", nodes, load, barrier);
    }
    try (var load = new MultiNodeLoad(urls, partitions, BATCH_SIZE, Optional.empty())) {
      measure("http", nodes, load, barrier);
    }
    if (!concurrent && urls.size() == nodeCounts.getLast()) {
      try (var load =
          new MultiNodeLoad(urls.subList(0, urls.size() - 1), partitions, 1, Optional.empty())) {
        load.setRate(2.0 * partitions);
        measureNodeFailure(nodes, api, load);
      }
    }
  }

  private void measure(String protocol, LocalNodes nodes, MultiNodeLoad load, Phaser barrier)
      throws IOException, InterruptedException {
    Duration duration = Duration.ofSeconds(seconds);
    int count = nodes.all().size();
    load.collectAcks(duration.multipliedBy(2));
    barrier.arriveAndAwaitAdvance();
    load.setRate((double) rate * count);
    load.collectAcks(Duration.ofSeconds(2));
    List<Long> before = cpuNanos(nodes);
    double events = (double) BATCH_SIZE * load.collectAcks(duration).size();
    List<Long> after = cpuNanos(nodes);
    double busiestMicros =
        (double)
                IntStream.range(0, count)
                    .mapToLong(i -> after.get(i) - before.get(i))
                    .max()
                    .orElseThrow()
            / 1000
            / events;
    double cappedRate = Double.NaN;
    double throttled = Double.NaN;
    if (CpuLimit.isSupported()) {
      try (CpuLimit limit = new CpuLimit()) {
        for (ServerProcess node : nodes.all()) {
          limit.apply(node.pid(), cpuQuota);
        }
        barrier.arriveAndAwaitAdvance();
        load.setRate(Double.POSITIVE_INFINITY);
        load.collectAcks(Duration.ofSeconds(2));
        cappedRate = (double) BATCH_SIZE * load.collectAcks(duration).size() / seconds;
        throttled = limit.throttledFraction();
      }
    }
    double rateFraction = events / seconds / rate / count;
    results.add(
        new Measurement(count, protocol, rateFraction, busiestMicros, cappedRate, throttled));
    System.out.printf(
        "%5d %-8s %11.0f %% %17.1f %,14.0f %8.0f %% %9d%n",
        count,
        protocol,
        100 * rateFraction,
        busiestMicros,
        cappedRate,
        100 * throttled,
        load.failures());
  }

  private static List<Long> cpuNanos(LocalNodes nodes) {
    return nodes.all().stream()
        .map(node ->
            ProcessHandle.of(node.pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow()
                .toNanos())
        .toList();
  }

  /**
   * Kills the last node, and compares the latency of the partitions that lost their leader with
   * that of the others.
   */
  private static void measureNodeFailure(LocalNodes nodes, Api api, MultiNodeLoad load)
      throws IOException, InterruptedException {
    int lastNode = nodes.all().size();
    Duration duration = Duration.ofSeconds(5);
    load.collectAcks(duration);
    List<List<TimedAck>> before =
        List.of(
            load.collectAcks(duration),
            load.collectAcks(duration),
            load.collectAcks(duration),
            load.collectAcks(duration));
    List<String> brokers =
        api.get("/node")
            .expect(200)
            .required("nodes")
            .get(lastNode - 1)
            .required("brokers")
            .findValuesAsString("id");
    List<String> leaders =
        api.get("/topic/" + MultiNodeLoad.TOPIC).expect(200).findValuesAsString("leader");
    Predicate<TimedAck> lostLeader = ack -> brokers.contains(leaders.get(ack.partition()));
    nodes.node(lastNode).kill();
    List<TimedAck> after = load.collectAcks(duration);
    System.out.printf(
        "      killed node %d, leader of %d of %d partitions; %d of them recovered within %.0f"
            + " ms; p99 of the other partitions: %.0f ms (four previous periods: %s ms)%n",
        lastNode,
        leaders.stream().filter(brokers::contains).count(),
        leaders.size(),
        after.stream().filter(lostLeader).map(TimedAck::partition).distinct().count(),
        latencyMillis(after, lostLeader, 1),
        latencyMillis(after, lostLeader.negate(), 0.99),
        before.stream()
            .map(acks -> Math.round(latencyMillis(acks, lostLeader.negate(), 0.99)))
            .toList());
  }

  private static double latencyMillis(
      List<TimedAck> acks, Predicate<TimedAck> filter, double quantile) {
    long[] nanos =
        acks.stream().filter(filter).mapToLong(TimedAck::latencyNanos).sorted().toArray();
    return nanos.length == 0 ? Double.NaN : nanos[(int) ((nanos.length - 1) * quantile)] / 1e6;
  }
}
