package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchSite;
import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.Scenario;
import io.ottla.benchmarks.nodes.NodesBench;
import io.ottla.benchmarks.race.RaceBench;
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

/** {@code ./ottla bench}: exits with 0 only if every answer was 201 and every count adds up. */
@Command(
    name = "./ottla bench",
    scope = ScopeType.INHERIT,
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    subcommands = {
      UploadBench.class,
      ReadBench.class,
      TailBench.class,
      IdleBench.class,
      ProducersBench.class,
      TransactBench.class,
      RestartBench.class,
      NodesBench.class,
      RaceBench.class
    },
    description =
        "Measures how fast a server takes events. Every connection has one request in flight.")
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
      description = "How long each scenario is measured. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      defaultValue = "5",
      description = "Seconds before the measurement of each. Default: ${DEFAULT-VALUE}.")
  private int warmUpSeconds;

  @Option(
      names = "--value-size",
      description =
          "Bytes of random letters per value, which hardly compress. Default: the lines of"
              + " examples/earthquakes.ndjson.")
  private @Nullable Integer valueBytes;

  @Option(
      names = "--keyed",
      description = "Give every event a key. Default: none, so partitions take turns.")
  private boolean keyed;

  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    CommandLine commands = new CommandLine(new Main());
    commands.registerConverter(Scenario.class, Scenario::parse);
    System.exit(commands.execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    EventSource events = events();
    return target.run(site -> measure(site, events));
  }

  private boolean measure(BenchSite site, EventSource events)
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
    boolean right = true;
    for (Scenario scenario : scenarios) {
      right &= measure(site, scenario, events);
    }
    return right;
  }

  private boolean measure(BenchSite site, Scenario scenario, EventSource events)
      throws IOException, InterruptedException {
    BenchedTopic topic = site.createTopic(scenario.name());
    RequestRing requests =
        RequestRing.of(site.api().url(), topic.name(), scenario.eventsPerRequest(), events);
    LoadResult result =
        new LoadLoop(site.address(), requests, scenario)
            .run(Duration.ofSeconds(warmUpSeconds), Duration.ofSeconds(seconds));
    String complaint = topic.complaint(result, scenario.eventsPerRequest());
    System.out.printf(
        "%-12s %,12.0f %9.1f %9.2f %9.2f  %s%n",
        scenario.name(),
        result.eventsPerSecond(),
        result.eventsPerSecond() * events.meanValueBytes() / 1e6,
        result.latencyMillis(50),
        result.latencyMillis(99),
        complaint);
    return complaint.isEmpty();
  }

  private EventSource events() throws IOException {
    if (valueBytes != null) {
      return EventSource.random(valueBytes, System.nanoTime(), keyed);
    }
    Path home = Path.of(System.getProperty("ottla.home", "."));
    return EventSource.fromFile(home.resolve("examples/earthquakes.ndjson"), "net", keyed);
  }
}
