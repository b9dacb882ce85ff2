package io.ottla.benchmarks;

import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.Median;
import io.ottla.benchmarks.load.PositiveCount;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.Scenario;
import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.DirectoryTrees;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.quantity.Units;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * {@code ./ottla bench backup}: measures the cost of continuous backup. Two deployments, with and
 * without a bucket, are loaded alternately, so that changes in machine speed affect both.
 *
 * <p>The JIT compiler costs far more than the backup, and continues after a load has ended. Both
 * deployments are therefore loaded for the same time, and each round begins when both are quiet.
 */
@Command(
    name = "backup",
    description = {
      "Measures the cost of continuous backup, the data at risk and the restore time.",
      "Stability: internal."
    })
final class BackupBench implements Callable<Integer> {
  private static final String NAME = "bench";
  private static final int PARTITIONS = 3;
  private static final int VALUE_BYTES = 200;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration WARM_UP = Duration.ofSeconds(1);
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);
  private static final Duration BARRIER_INTERVAL = Duration.ofMillis(20);
  private static final Duration QUIET_INTERVAL = Duration.ofMillis(500);
  private static final int MAX_QUIET_INTERVALS = 10;

  /** The share of a core below which a process no longer disturbs a measurement. */
  private static final double QUIET_CPU_SHARE = 0.15;

  private static final String BARRIER_METRIC = "ottla_backup_barrier_seconds";
  private static final Pattern FINITE_BOUND = Pattern.compile("le=\"(\\d[^\"]*)\"");

  @Option(names = "--three-nodes", description = "Use three local nodes instead of one server.")
  private boolean usesThreeNodes;

  @Option(
      names = "--bucket",
      paramLabel = "URL",
      description =
          "An empty S3 location. Default: a temporary directory, which also allows measuring an"
              + " outage.")
  private @Nullable String bucketUrl;

  @Option(
      names = "--scenario",
      defaultValue = "single-64",
      description = "The load, as for ./ottla bench. Default: ${DEFAULT-VALUE}.")
  private Scenario scenario;

  @Option(
      names = "--rounds",
      defaultValue = "3",
      converter = PositiveCount.class,
      description = "Rounds per comparison. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      converter = PositiveCount.class,
      description = "Time per round. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      defaultValue = "60",
      converter = PositiveCount.class,
      description = "Initial load per side. Default: ${DEFAULT-VALUE}.")
  private int warmUpSeconds;

  @Option(
      names = "--idle",
      paramLabel = "DURATION",
      defaultValue = "10m",
      converter = SecondsConverter.class,
      description = "Length of the idle period. Default: ${DEFAULT-VALUE}.")
  private int idleSeconds;

  /** Converts a duration with a unit to a positive number of seconds. */
  static final class SecondsConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      try {
        long millis = Units.DURATIONS.parse(text);
        if (millis > 0 && millis % 1000 == 0) {
          return Math.toIntExact(millis / 1000);
        }
      } catch (IllegalArgumentException | ArithmeticException e) {
        throw invalid(text);
      }
      throw invalid(text);
    }

    private static TypeConversionException invalid(String text) {
      return new TypeConversionException(
          "'" + text + "' is not a duration in whole seconds, such as 30s or 10m");
    }
  }

  /** Fails the run only at its end, so that one election does not discard all measurements. */
  private volatile boolean hasFailedPublishes;

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    Path directory =
        Files.createTempDirectory(Files.createDirectories(Path.of("ottla-data")), "bench-bucket-")
            .toAbsolutePath();
    Path bucket = directory.resolve("bucket");
    BucketDirectories.initialize(bucket);
    String bucketOption = "--bucket=" + Objects.requireNonNullElse(bucketUrl, bucket.toString());
    try {
      String endOffsets;
      try (Servers baseline = new Servers();
          Servers backedUp = new Servers(bucketOption)) {
        for (Servers servers : List.of(baseline, backedUp)) {
          servers.start();
          servers.createTopic();
        }
        baseline.publish(warmUpSeconds); // the other side warms up in the next step
        baseline.awaitQuiet();
        measureDataAtRisk(backedUp);
        backedUp.backUp();
        compare("with a bucket", baseline, backedUp, true);
        if (bucketUrl == null) {
          Path unmounted = Files.move(bucket, directory.resolve("unmounted"));
          Files.createFile(bucket);
          compare("during an outage", baseline, backedUp, false);
          Files.move(unmounted, bucket, StandardCopyOption.REPLACE_EXISTING);
        }
        backedUp.backUp();
        measureIdle(baseline, backedUp);
        measureBarrier(backedUp); // after all comparisons, because it loads only one side
        backedUp.backUp();
        endOffsets = backedUp.endOffsets();
      }
      return measureRestore(bucketOption, endOffsets) && !hasFailedPublishes ? 0 : 1;
    } finally {
      DirectoryTrees.delete(directory);
    }
  }

  /** Samples the age of the newest restore point, under continuous load. */
  private void measureDataAtRisk(Servers servers)
      throws IOException, InterruptedException, ExecutionException {
    servers.backUp();
    FutureTask<LoadResult> load = new FutureTask<>(() -> servers.publish(warmUpSeconds));
    Thread publisher = Thread.ofPlatform().daemon().start(load);
    Histogram agesMs = new Histogram(3);
    while (!publisher.join(SAMPLE_INTERVAL)) {
      String newest =
          servers
              .api()
              .get("/backup")
              .expect(200)
              .requiredAt("/clusters/0/newest_restore_point")
              .asString();
      agesMs.recordValue(Math.max(0, Instant.parse(newest).until(Instant.now()).toMillis()));
    }
    System.out.printf(
        "data at risk       p50 %.1f s, p99 %.1f s, at %,.0f events/s%n",
        agesMs.getValueAtPercentile(50) / 1e3,
        agesMs.getValueAtPercentile(99) / 1e3,
        load.get().eventsPerSecond());
  }

  private void compare(String label, Servers baseline, Servers backedUp, boolean isBucketAvailable)
      throws IOException, InterruptedException {
    List<Double> rates = new ArrayList<>();
    List<Double> latencies = new ArrayList<>();
    List<Double> cpuTimes = new ArrayList<>();
    backedUp.awaitQuiet();
    for (int round = 0; round < rounds; round++) {
      Round with;
      Round without;
      if (round % 2 == 0) {
        with = backedUp.runRound(isBucketAvailable);
        without = baseline.runRound(false);
      } else {
        without = baseline.runRound(false);
        with = backedUp.runRound(isBucketAvailable);
      }
      System.out.printf("  round %s: %s; without a bucket %s%n", round + 1, with, without);
      cpuTimes.add(with.cpuSecondsPerEvent() / without.cpuSecondsPerEvent());
      rates.add(with.eventsPerSecond() / without.eventsPerSecond());
      latencies.add(with.p99Millis() / without.p99Millis());
    }
    System.out.printf(
        "%-18s %.2f of the publish rate (%.2f to %.2f), %.2f of the p99 latency, %.2f of the CPU"
            + " time per event%n",
        label,
        Median.of(rates),
        Collections.min(rates),
        Collections.max(rates),
        Median.of(latencies),
        Median.of(cpuTimes));
  }

  private record Round(double eventsPerSecond, double p99Millis, double cpuSecondsPerEvent) {
    @Override
    public String toString() {
      return "%,.0f events/s, p99 %.1f ms".formatted(eventsPerSecond, p99Millis);
    }
  }

  /** Requests restore points under load, because the periodic ones are too few for a percentile. */
  private void measureBarrier(Servers servers)
      throws IOException, InterruptedException, ExecutionException {
    FutureTask<LoadResult> load = new FutureTask<>(() -> servers.publish(rounds * seconds));
    Thread publisher = Thread.ofPlatform().daemon().start(load);
    while (!publisher.join(BARRIER_INTERVAL)) {
      servers.backUp();
    }
    load.get();
    double count = servers.sumOfMetric(BARRIER_METRIC + "_count");
    System.out.printf(
        "barrier            mean %.2f ms, p90 at most %.2f ms, p99 at most %.2f ms, in %.0f"
            + " holds%n",
        1e3 * servers.sumOfMetric(BARRIER_METRIC + "_sum") / count,
        1e3 * servers.upperBoundOfRank(BARRIER_METRIC, 0.9 * count),
        1e3 * servers.upperBoundOfRank(BARRIER_METRIC, 0.99 * count),
        count);
  }

  private void measureIdle(Servers baseline, Servers backedUp)
      throws IOException, InterruptedException {
    String metric = "ottla_bucket_requests_total";
    backedUp.awaitQuiet();
    backedUp.backUp(); // commits the snapshots that have finished meanwhile
    double requestsBefore = backedUp.sumOfMetric(metric);
    var _ = baseline.samples(metric); // a first scrape also gives the JIT compiler work
    backedUp.awaitQuiet();
    baseline.awaitQuiet();
    double cpuBefore = backedUp.cpuSeconds();
    double baselineCpuBefore = baseline.cpuSeconds();
    Thread.sleep(Duration.ofSeconds(idleSeconds));
    System.out.printf(
        "idle               %.2f%% of a core (%.2f%% without a bucket), %.0f requests in %d s%n",
        100 * (backedUp.cpuSeconds() - cpuBefore) / idleSeconds,
        100 * (baseline.cpuSeconds() - baselineCpuBefore) / idleSeconds,
        backedUp.sumOfMetric(metric) - requestsBefore,
        idleSeconds);
  }

  private boolean measureRestore(String bucketOption, String expectedEndOffsets)
      throws IOException, InterruptedException {
    try (Servers servers = new Servers(bucketOption)) {
      servers.start();
      long startNanos = System.nanoTime();
      servers.api().restore(Api.object().put("drill", true)).expect(201);
      System.out.printf(
          "restore            %.1f s, downloading %,.0f MiB%n",
          (System.nanoTime() - startNanos) / 1e9,
          servers.sumOfMetric("ottla_bucket_transferred_bytes_total") / (1 << 20));
      String endOffsets = servers.endOffsets();
      if (!endOffsets.equals(expectedEndOffsets)) {
        System.out.println("the end offsets are " + endOffsets + ", not " + expectedEndOffsets);
        return false;
      }
      return true;
    }
  }

  /** One deployment. Closing it kills its servers, and deletes their directories. */
  private final class Servers implements AutoCloseable {
    private final String[] arguments;
    private final List<ServerProcess.Command> commands = new ArrayList<>();
    private final List<ServerProcess> processes = new ArrayList<>();
    private final List<Api> apis = new ArrayList<>();
    private @Nullable RequestRing requests;

    Servers(String... arguments) {
      this.arguments = arguments;
    }

    void start() throws IOException, InterruptedException {
      while (commands.size() < (usesThreeNodes ? 3 : 1)) {
        commands.add(ServerProcess.Command.inNewDirectory("bench-").withArguments(arguments));
      }
      if (usesThreeNodes) {
        processes.addAll(LocalNodes.start(commands, TIMEOUT).all());
      } else {
        processes.add(ServerProcess.start(commands.getFirst(), TIMEOUT));
        processes.getFirst().killAtExit();
      }
      processes.forEach(process -> apis.add(new Api(process.url(), TIMEOUT)));
    }

    Api api() {
      return apis.getFirst();
    }

    void createTopic() throws IOException, InterruptedException {
      api().post("/cluster", Api.object().put("name", NAME).put("num_brokers", 3)).expect(201);
      var _ = BenchTopic.create(api(), NAME, NAME, PARTITIONS);
    }

    LoadResult publish(int durationSeconds) throws IOException {
      URI url = api().url();
      if (requests == null) {
        requests =
            RequestRing.of(
                url, NAME, scenario.eventsPerRequest(), EventSource.random(VALUE_BYTES, 1, false));
      }
      LoadResult result =
          new LoadLoop(new InetSocketAddress(url.getHost(), url.getPort()), requests, scenario)
              .run(WARM_UP, Duration.ofSeconds(durationSeconds));
      if (!result.errorCounts().isEmpty()) {
        System.out.println("  publishes failed, by status: " + result.errorCounts());
        hasFailedPublishes = true;
      }
      return result;
    }

    /** The CPU time includes the uploads and other work that the load leaves behind. */
    Round runRound(boolean backsUp) throws IOException, InterruptedException {
      if (backsUp) {
        backUp(); // restarts the interval, so that each upload has the events of a whole one
      }
      double startCpuSeconds = cpuSeconds();
      LoadResult result = publish(seconds);
      if (backsUp) {
        backUp();
      }
      awaitQuiet();
      return new Round(
          result.eventsPerSecond(),
          result.latencyMillis(99),
          (cpuSeconds() - startCpuSeconds) / result.ackedEvents());
    }

    /** Waits up to five seconds for compilations and uploads to end, and warns if they have not. */
    void awaitQuiet() throws InterruptedException {
      double limitSeconds = QUIET_CPU_SHARE * processes.size() * QUIET_INTERVAL.toMillis() / 1e3;
      for (int i = 0; i < MAX_QUIET_INTERVALS; i++) {
        double startCpuSeconds = cpuSeconds();
        Thread.sleep(QUIET_INTERVAL);
        if (cpuSeconds() - startCpuSeconds < limitSeconds) {
          return;
        }
      }
      System.out.println("  a server is still busy without load, which affects the next step");
    }

    void backUp() throws IOException, InterruptedException {
      api().post("/cluster/" + NAME + "/backup", Api.object()).expect(200);
    }

    String endOffsets() throws IOException, InterruptedException {
      return api()
          .get("/topic/" + NAME)
          .expect(200)
          .required("partition_details")
          .valueStream()
          .map(partition -> partition.required("end_offset"))
          .toList()
          .toString();
    }

    double cpuSeconds() {
      return processes.stream()
          .map(process -> ProcessHandle.of(process.pid()).orElseThrow())
          .mapToDouble(process -> process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3)
          .sum();
    }

    private List<String> samples(String name) throws IOException, InterruptedException {
      List<String> lines = new ArrayList<>();
      for (Api node : apis) {
        node.text("/metrics").lines().filter(line -> line.startsWith(name)).forEach(lines::add);
      }
      return lines;
    }

    private static double valueOf(String sample) {
      return Double.parseDouble(sample.substring(sample.lastIndexOf(' ') + 1));
    }

    /** Returns the lowest bound of a histogram that includes this many values of all nodes. */
    double upperBoundOfRank(String histogram, double rank)
        throws IOException, InterruptedException {
      Map<Double, Double> counts = new TreeMap<>();
      for (String sample : samples(histogram + "_bucket")) {
        Matcher bound = FINITE_BOUND.matcher(sample);
        if (bound.find()) {
          counts.merge(Double.valueOf(bound.group(1)), valueOf(sample), Double::sum);
        }
      }
      return counts.entrySet().stream()
          .filter(count -> count.getValue() >= rank)
          .map(Map.Entry::getKey)
          .findFirst()
          .orElse(Double.POSITIVE_INFINITY);
    }

    double sumOfMetric(String name) throws IOException, InterruptedException {
      return samples(name).stream()
          .map(Servers::valueOf)
          .reduce(Double::sum)
          .orElseThrow(() -> new IOException("there is no metric " + name));
    }

    @Override
    public void close() throws IOException {
      apis.forEach(Api::close);
      processes.forEach(ServerProcess::close);
      for (ServerProcess.Command command : commands) {
        DirectoryTrees.delete(command.workingDirectory());
      }
    }
  }
}
