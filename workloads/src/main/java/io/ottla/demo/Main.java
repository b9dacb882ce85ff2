package io.ottla.demo;

import io.ottla.platform.text.Shell;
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
 * Entry point of {@code ./ottla demo}. Exits with 0 only if the demo completes and all of its
 * checks pass.
 */
@Command(
    name = "./ottla demo",
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Demonstrates a server on real data and verifies each step.",
      "Stability: internal."
    })
public final class Main implements Callable<Integer> {
  /** For hangs that no single wait detects, such as a stream that sends only keep-alives. */
  private static final Duration MAX_RUN_TIME = Duration.ofMinutes(30);

  @Option(names = "--keep", description = "Leave the server running afterwards.")
  private boolean keep;

  @Option(names = "--url", description = "Use the server at this URL instead of starting one.")
  private @Nullable URI url;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Start N nodes (use 3) as separate processes. The demo kills one of them.")
  private int nodes = 1;

  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    startWatchdog(MAX_RUN_TIME);
    System.exit(new CommandLine(new Main()).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (nodes < 1 || nodes == 2) {
      System.err.println("--nodes must be 1, or at least 3");
      return CommandLine.ExitCode.USAGE;
    }
    if (keep && nodes > 1) {
      System.err.println("--keep cannot be used with --nodes");
      return CommandLine.ExitCode.USAGE;
    }
    Path ottlaHome = Path.of(System.getProperty("ottla.home", "."));
    List<Earthquake> earthquakes =
        Earthquake.read(ottlaHome.resolve("examples/earthquakes.ndjson"));
    Report report = Report.onStandardOutput();
    report.title("Ottla: a tour with " + earthquakes.size() + " earthquakes");
    int exitCode = run(report, earthquakes);
    if (exitCode == 0) {
      printNextSteps(report);
    }
    return exitCode;
  }

  private int run(Report report, List<Earthquake> earthquakes)
      throws IOException, InterruptedException {
    if (url != null) {
      report.line("server     %s".formatted(url));
      String cluster = "demo-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
      return runTour(report, url, cluster, earthquakes, Optional.empty());
    }
    if (nodes > 1) {
      return runMultiNodeTour(report, earthquakes);
    }
    DemoServer server = DemoServer.start(keep);
    report.line(
        "server     %s, process %d".formatted(server.process().url(), server.process().pid()));
    report.line("ready in   %d ms".formatted(server.process().startupTime().toMillis()));
    report.line("directory  %s".formatted(server.directory()));
    try {
      return runTour(
          report,
          server.process().url(),
          "demo",
          earthquakes,
          Optional.of(new Replicas(_ -> server.dataDirectory())));
    } finally {
      finish(server, report);
    }
  }

  private int runMultiNodeTour(Report report, List<Earthquake> earthquakes)
      throws IOException, InterruptedException {
    DemoNodes demoNodes = DemoNodes.start(nodes);
    try {
      for (int node = 1; node <= nodes; node++) {
        report.line(
            "node %d     %s   %s"
                .formatted(
                    node,
                    demoNodes.processes().get(node - 1).url(),
                    demoNodes.dataDirectory(node).getParent()));
      }
      URI survivor = demoNodes.survivorUrl();
      report.line("endpoint   %s".formatted(survivor));
      try (RetryingApi api = new RetryingApi(survivor)) {
        return runTour(
            report,
            new Target(api, "demo", "earthquakes"),
            demoNodes,
            earthquakes,
            Optional.of(new Replicas(demoNodes::dataDirectory)));
      }
    } finally {
      demoNodes.stop();
      report.line("The nodes' data and logs were kept in the directories listed above.");
    }
  }

  private static int runTour(
      Report report,
      URI url,
      String cluster,
      List<Earthquake> earthquakes,
      Optional<Replicas> replicas)
      throws IOException, InterruptedException {
    try (RetryingApi api = new RetryingApi(url)) {
      Target target = new Target(api, cluster, "earthquakes");

      Outage outage = new Outage.BrokerCrash(target);
      return runTour(report, target, outage, earthquakes, replicas);
    }
  }

  private static int runTour(
      Report report,
      Target target,
      Outage outage,
      List<Earthquake> earthquakes,
      Optional<Replicas> replicas)
      throws InterruptedException {
    try {
      new Tour(target, outage, report, earthquakes).run(replicas);
    } catch (IOException | RuntimeException e) {
      report.check(false, "the tour runs to completion", e);
    }
    return report.printSummary() ? 0 : 1;
  }

  private void finish(DemoServer server, Report report) throws InterruptedException {
    if (keep) {
      report.line(
          "The server is still running. To inspect it: curl %s/cluster"
              .formatted(server.process().url()));
      report.line("To stop it: kill %d".formatted(server.process().pid()));
    } else if (server.process().terminate(Wait.TIMEOUT).isEmpty()) {
      server.process().kill();
    }
    report.line(
        "The server's data and log were kept. To remove them: rm -r %s"
            .formatted(Shell.quote(server.directory().toString())));
  }

  private void printNextSteps(Report report) {
    report.heading("What to try next");
    report.line("./ottla serve            run your own server at http://localhost:8080");
    report.line("                         and open its console, http://localhost:8080/console");
    report.line("README.md                publish and read events in five requests");
    if (nodes == 1) {
      report.line("./ottla demo --nodes 3   watch a failover between three processes");
    }
    report.line("docs/README.md           find the guides to Kafka clients, queues and backups");
  }

  /** Exits the process after the timeout, in case the demo hangs. */
  private static void startWatchdog(Duration timeout) {
    Thread watchdog =
        new Thread(
            () -> {
              try {
                Thread.sleep(timeout);
              } catch (InterruptedException e) {
                return;
              }
              System.err.println(
                  "the demo did not finish within " + timeout.toMinutes() + " minutes");
              System.exit(1);
            },
            "watchdog");
    watchdog.setDaemon(true);
    watchdog.start();
  }
}
