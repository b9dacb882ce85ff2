package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.Scenario;
import io.ottla.benchmarks.nodes.NodesBench;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * Entry point of {@code ./ottla bench}. Without a subcommand, it runs the publish benchmark, and
 * exits with 0 only if every response was a 201 and the stored event counts match the acknowledged
 * ones.
 */
@Command(
    name = "./ottla bench",
    scope = ScopeType.INHERIT,
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    subcommands = {
      TailBench.class,
      IdleBench.class,
      FilterBench.class,
      ProducersBench.class,
      RestartBench.class,
      BackupBench.class,
      WebhooksBench.class,
      NodesBench.class
    },
    description = {
      "Measures publish throughput and latency. Each connection has one request in flight.",
      "Stability: internal."
    })
public final class Main implements Callable<Integer> {
  @Mixin private BenchTarget target;

  @Option(
      names = "--scenario",
      description =
          "single-16, single-64, single-256, batch-500 or CONNECTIONSxEVENTS; may be repeated."
              + " Default: all four.")
  private List<Scenario> scenarios = Scenario.ALL;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "Measurement time per scenario, in seconds. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      defaultValue = "5",
      description = "Warm-up time per scenario, in seconds. Default: ${DEFAULT-VALUE}.")
  private int warmUpSeconds;

  @Option(
      names = "--value-size",
      description =
          "Value size in bytes. The values are random letters, which compress poorly. Default:"
              + " use the lines of examples/earthquakes.ndjson.")
  private @Nullable Integer valueBytes;

  @Option(
      names = "--keyed",
      description =
          "Give every event a key. Default: no keys, so partitions are chosen round-robin.")
  private boolean keyed;

  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    CommandLine commandLine = new CommandLine(new Main());
    commandLine.registerConverter(Scenario.class, Scenario::parse);
    System.exit(commandLine.execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    EventSource events = createEventSource();
    return target.run(site -> measure(site, events));
  }

  private boolean measure(BenchCluster site, EventSource events)
      throws IOException, InterruptedException {
    System.out.printf(
        "%s: %d brokers, %d partitions, values of %.0f bytes, %s, %d s each after %d s of"
            + " warm-up%n",
        site.api().url(),
        site.brokers(),
        site.partitions(),
        events.meanValueBytes(),
        keyed ? "keyed" : "no keys",
        seconds,
        warmUpSeconds);
    System.out.printf(
        "%-12s %12s %9s %9s %9s  %s%n", "load", "events/s", "MB/s", "p50 ms", "p99 ms", "");
    boolean passed = true;
    for (Scenario scenario : scenarios) {
      passed &= measure(site, scenario, events);
    }
    return passed;
  }

  private boolean measure(BenchCluster site, Scenario scenario, EventSource events)
      throws IOException, InterruptedException {
    BenchTopic topic = site.createTopic(scenario.name());
    RequestRing requests =
        RequestRing.of(site.api().url(), topic.name(), scenario.eventsPerRequest(), events);
    LoadResult result =
        new LoadLoop(site.address(), requests, scenario)
            .run(Duration.ofSeconds(warmUpSeconds), Duration.ofSeconds(seconds));
    String error = topic.verifyCounts(result, scenario.eventsPerRequest());
    System.out.printf(
        "%-12s %,12.0f %9.1f %9.2f %9.2f  %s%n",
        scenario.name(),
        result.eventsPerSecond(),
        result.eventsPerSecond() * events.meanValueBytes() / 1e6,
        result.latencyMillis(50),
        result.latencyMillis(99),
        error);
    return error.isEmpty();
  }

  private EventSource createEventSource() throws IOException {
    if (valueBytes != null) {
      return EventSource.random(valueBytes, System.nanoTime(), keyed);
    }
    Path ottlaHome = Path.of(System.getProperty("ottla.home", "."));
    return EventSource.fromFile(ottlaHome.resolve("examples/earthquakes.ndjson"), "net", keyed);
  }
}
