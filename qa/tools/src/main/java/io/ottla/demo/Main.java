package io.ottla.demo;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The program {@code ./ottla demo}. It exits with 0 only if it has checked everything that it
 * showed, and all was right.
 */
@Command(
    name = "./ottla demo",
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = "Shows a server at work on real data, and checks everything shown.")
public final class Main implements Callable<Integer> {
  private static final Duration AT_MOST = Duration.ofMinutes(4);
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(15);

  @Option(names = "--keep", description = "Leave the server running afterwards.")
  private boolean keep;

  @Option(names = "--url", description = "Use the server that runs there instead of starting one.")
  private @Nullable URI url;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Start so many nodes, each a process of its own: 3. One of them is killed.")
  private int nodes = 1;

  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    endAfter(AT_MOST);
    System.exit(new CommandLine(new Main()).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path home = Path.of(System.getProperty("ottla.home", "."));
    List<Earthquake> earthquakes = Earthquake.read(home.resolve("examples/earthquakes.ndjson"));
    Report report = Report.onStandardOutput();
    report.title("Ottla: a tour with " + earthquakes.size() + " earthquakes");
    if (url != null) {
      report.line("server     %s".formatted(url));
      String cluster = "demo-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
      return tour(report, url, cluster, earthquakes, Optional.empty());
    }
    if (nodes > 1) {
      return tourOfNodes(report, earthquakes);
    }
    DemoServer server = DemoServer.start(keep);
    report.line(
        "server     %s, process %d".formatted(server.process().url(), server.process().pid()));
    report.line("ready in   %d ms".formatted(server.process().startupTime().toMillis()));
    report.line("directory  %s".formatted(server.directory()));
    try {
      return tour(
          report,
          server.process().url(),
          "demo",
          earthquakes,
          Optional.of(new Replicas(_ -> server.dataDirectory())));
    } finally {
      leave(server, report);
    }
  }

  private int tourOfNodes(Report report, List<Earthquake> earthquakes)
      throws IOException, InterruptedException {
    DemoNodes started = DemoNodes.start(nodes);
    try {
      for (int node = 1; node <= nodes; node++) {
        report.line(
            "node %d     %s   %s"
                .formatted(
                    node,
                    started.processes().get(node - 1).url(),
                    started.dataDirectory(node).getParent()));
      }
      URI survivor = started.survivor();
      report.line("asked      %s".formatted(survivor));
      try (Api api = new Api(survivor, ANSWER_LIMIT)) {
        return tour(
            report,
            new Target(api, "demo", "earthquakes"),
            started,
            earthquakes,
            Optional.of(new Replicas(started::dataDirectory)));
      }
    } finally {
      started.stop();
    }
  }

  private static int tour(
      Report report,
      URI url,
      String cluster,
      List<Earthquake> earthquakes,
      Optional<Replicas> replicas)
      throws IOException, InterruptedException {
    try (Api api = new Api(url, ANSWER_LIMIT)) {
      Target target = new Target(api, cluster, "earthquakes");

      Outage outage = new Outage.OfBroker(target);
      return tour(report, target, outage, earthquakes, replicas);
    }
  }

  private static int tour(
      Report report,
      Target target,
      Outage outage,
      List<Earthquake> earthquakes,
      Optional<Replicas> replicas)
      throws InterruptedException {
    try {
      new Tour(target, outage, report, earthquakes).run(replicas);
    } catch (IOException | RuntimeException e) {
      report.check(false, "the tour goes on to its end", e);
    }
    return report.conclude() ? 0 : 1;
  }

  private void leave(DemoServer server, Report report) throws InterruptedException {
    if (keep) {
      report.line(
          "The server is left running. Look at it: curl %s/cluster"
              .formatted(server.process().url()));
      report.line("Stop it: kill %d".formatted(server.process().pid()));
    } else if (server.process().terminate(Duration.ofSeconds(15)).isEmpty()) {
      server.process().kill();
    }
    report.line("Its files stay, log and all; remove them: rm -r %s".formatted(server.directory()));
  }

  /** Ends the demo after this time, even if something hangs. */
  private static void endAfter(Duration time) {
    Thread watchdog =
        new Thread(
            () -> {
              try {
                Thread.sleep(time);
              } catch (InterruptedException e) {
                return;
              }
              System.err.println("the demo was not through after " + time.toMinutes() + " minutes");
              System.exit(1);
            },
            "watchdog");
    watchdog.setDaemon(true);
    watchdog.start();
  }
}
