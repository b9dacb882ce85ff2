package io.ottla.benchmarks.nodes;

import io.ottla.benchmarks.load.PositiveCount;
import io.ottla.benchmarks.nodes.NodesScores.NodesFigures;
import io.ottla.benchmarks.nodes.SpreadLoad.TimedAck;
import io.ottla.testkit.Api;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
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
 * {@code ./ottla bench nodes}. On one machine, more nodes cannot be faster. So it counts work, and
 * holds each node to a part of a processor.
 */
@Command(
    name = "nodes",
    description =
        "Measures how the work per event falls with more nodes, and what the loss of one stops."
            + " Each has one broker and four partitions.")
public final class NodesBench implements Callable<Integer> {
  private static final int PARTITIONS_PER_NODE = 4;
  private static final int RUN = 200;

  @Option(
      names = "--nodes",
      converter = PositiveCount.class,
      split = ",",
      defaultValue = "3,6,9",
      description = "Multiples of three. Default: ${DEFAULT-VALUE}.")
  private List<Integer> counts = List.of();

  @Option(
      names = "--rate",
      converter = PositiveCount.class,
      defaultValue = "2000",
      description =
          "Events per second and node, while the work is counted. Default: ${DEFAULT-VALUE}.")
  private int rate;

  @Option(
      names = "--cpu",
      defaultValue = "0.15",
      description =
          "The part of a processor for each node, at full speed; this needs root and cgroups of"
              + " version 1. Default: ${DEFAULT-VALUE}.")
  private double cpu;

  @Option(
      names = "--seconds",
      converter = PositiveCount.class,
      defaultValue = "10",
      description =
          "The time of each measurement, and half that of a warm-up. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "3",
      description = "How often each number of nodes has its turn. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--at-once",
      description =
          "Runs all numbers of nodes side by side, so that they meet the same machine. Their parts"
              + " must fit its processors.")
  private boolean atOnce;

  private final NodesScores scores = new NodesScores();

  @Override
  public Integer call() throws ExecutionException, InterruptedException {
    System.out.println(
        "nodes protocol  rate reached  busiest us/event  held events/s  throttled  failures");
    for (int round = 0; round < rounds; round++) {
      for (List<Integer> turn : atOnce ? List.of(counts) : counts.stream().map(List::of).toList()) {
        takeTurn(turn);
      }
    }
    scores.print(counts);
    return 0;
  }

  /** Each turn starts new nodes, as idle ones would take the processors of the others. */
  private void takeTurn(List<Integer> turn) throws ExecutionException, InterruptedException {
    Phaser together = new Phaser(turn.size());
    List<Callable<Void>> deployments = new ArrayList<>();
    for (int count : turn) {
      deployments.add(
          () -> {
            try {
              deploy(count, together);
              return null;
            } finally {
              together.arriveAndDeregister();
            }
          });
    }
    try (ExecutorService each = Executors.newCachedThreadPool()) {
      for (Future<Void> done : each.invokeAll(deployments)) {
        done.get();
      }
    }
  }

  private void deploy(int count, Phaser together) throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    Path directory = Files.createTempDirectory("ottla-nodes-");
    PackagedServer packaged = PackagedServer.find(Path.of(System.getProperty("ottla.home", ".")));
    for (int id = 1; id <= count; id++) {
      Path own = Files.createDirectory(directory.resolve("node-" + id));
      commands.add(
          new ServerProcess.Command(
              packaged.classPath(),
              packaged.jvmOptions(),
              List.of("--port", "0", "--data-dir", own.resolve("data").toString()),
              own,
              own.resolve("server.log")));
    }
    try (LocalNodes nodes = LocalNodes.start(commands, Duration.ofMinutes(3));
        Api api = new Api(nodes.node(1).url(), Duration.ofMinutes(2))) {
      measure(nodes, api, together);
    } finally {
      try (Stream<Path> paths = Files.walk(directory)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private void measure(LocalNodes nodes, Api api, Phaser together)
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
                .put("name", SpreadLoad.TOPIC)
                .put("partitions", partitions)
                .put("compression", "none"))
        .expect(201);
    together.arriveAndAwaitAdvance();
    try (var load =
        new SpreadLoad(
            urls,
            partitions,
            RUN,
            Optional.of(
                "127.0.0.1:" + cluster.required("brokers").findValue("kafka_port").asInt()))) {
      measure("kafka", nodes, load, together);
    }
    try (var load = new SpreadLoad(urls, partitions, RUN, Optional.empty())) {
      measure("http", nodes, load, together);
    }
    if (!atOnce && urls.size() == counts.getLast()) {
      try (var load =
          new SpreadLoad(urls.subList(0, urls.size() - 1), partitions, 1, Optional.empty())) {
        load.pace(2.0 * partitions);
        lose(nodes, api, load);
      }
    }
  }

  private void measure(String protocol, LocalNodes nodes, SpreadLoad load, Phaser together)
      throws IOException, InterruptedException {
    Duration time = Duration.ofSeconds(seconds);
    int count = nodes.all().size();
    load.during(time.multipliedBy(2));
    together.arriveAndAwaitAdvance();
    load.pace((double) rate * count);
    load.during(Duration.ofSeconds(2));
    List<Long> before = cpuNanos(nodes);
    double events = (double) RUN * load.during(time).size();
    List<Long> after = cpuNanos(nodes);
    double busiestMicros =
        (double)
                IntStream.range(0, count)
                    .mapToLong(i -> after.get(i) - before.get(i))
                    .max()
                    .orElseThrow()
            / 1000
            / events;
    double held = Double.NaN;
    double throttled = Double.NaN;
    if (CpuLimit.isPossible()) {
      try (CpuLimit limit = new CpuLimit()) {
        for (ServerProcess node : nodes.all()) {
          limit.hold(node.pid(), cpu);
        }
        together.arriveAndAwaitAdvance();
        load.pace(Double.POSITIVE_INFINITY);
        load.during(Duration.ofSeconds(2));
        held = (double) RUN * load.during(time).size() / seconds;
        throttled = limit.throttled();
      }
    }
    double reached = events / seconds / rate / count;
    scores.add(new NodesFigures(count, protocol, reached, busiestMicros, held, throttled));
    System.out.printf(
        "%5d %-8s %11.0f %% %17.1f %,14.0f %8.0f %% %9d%n",
        count, protocol, 100 * reached, busiestMicros, held, 100 * throttled, load.failures());
  }

  private static List<Long> cpuNanos(LocalNodes nodes) {
    return nodes.all().stream()
        .map(
            node ->
                ProcessHandle.of(node.pid())
                    .flatMap(process -> process.info().totalCpuDuration())
                    .orElseThrow()
                    .toNanos())
        .toList();
  }

  /** Kills the last node, and compares the partitions that it led with the others. */
  private static void lose(LocalNodes nodes, Api api, SpreadLoad load)
      throws IOException, InterruptedException {
    int last = nodes.all().size();
    Duration time = Duration.ofSeconds(5);
    load.during(time);
    List<List<TimedAck>> before =
        List.of(load.during(time), load.during(time), load.during(time), load.during(time));
    List<String> brokers =
        api.get("/node")
            .expect(200)
            .required("nodes")
            .get(last - 1)
            .required("brokers")
            .findValuesAsString("id");
    List<String> leaders =
        api.get("/topic/" + SpreadLoad.TOPIC).expect(200).findValuesAsString("leader");
    Predicate<TimedAck> wasLed = ack -> brokers.contains(leaders.get(ack.partition()));
    nodes.node(last).kill();
    List<TimedAck> after = load.during(time);
    System.out.printf(
        "      node %d killed: it led %d of %d partitions; %d of them went on, after at most %.0f"
            + " ms; the others' p99 was %.0f ms, and %s ms in four periods before%n",
        last,
        leaders.stream().filter(brokers::contains).count(),
        leaders.size(),
        after.stream().filter(wasLed).map(TimedAck::partition).distinct().count(),
        millis(after, wasLed, 1),
        millis(after, wasLed.negate(), 0.99),
        before.stream().map(acks -> Math.round(millis(acks, wasLed.negate(), 0.99))).toList());
  }

  private static double millis(List<TimedAck> acks, Predicate<TimedAck> which, double quantile) {
    long[] nanos = acks.stream().filter(which).mapToLong(TimedAck::nanos).sorted().toArray();
    return nanos.length == 0 ? Double.NaN : nanos[(int) ((nanos.length - 1) * quantile)] / 1e6;
  }
}
