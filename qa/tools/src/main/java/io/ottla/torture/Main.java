package io.ottla.torture;

import io.ottla.driver.PackagedServer;
import io.ottla.torture.combined.CombinedScenario;
import io.ottla.torture.damage.FileDamageScenario;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.matrix.MatrixScenario;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Entry point of {@code ./ottla torture}. The exit code is 0 if no anomaly was found, 1 if one was,
 * 2 for invalid options, and 77 if the scenario is not supported on this machine.
 */
@Command(
    name = "./ottla torture",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Starts a server, injects faults, and verifies that no acknowledged event is lost,"
          + " duplicated, moved or changed. See docs/internals/torture.md.",
      "Stability: internal."
    })
public final class Main implements Callable<Integer> {
  static final int EXIT_UNSUPPORTED = 77;

  private static final int CLOCK_JUMPS = 7;
  private static final int DISK_FILLS = 2;
  private static final Duration DISK_RECOVERY_TIMEOUT = Duration.ofSeconds(10);
  private static final int HEAP_FILLS = 10;

  /**
   * Time per round without hostile clients. With {@link #HOSTILE_TIME}, a round lasts one minute.
   */
  private static final Duration BASELINE_TIME = Duration.ofSeconds(15);

  private static final Duration HOSTILE_TIME = Duration.ofSeconds(45);

  /** Longer than the server's timeouts for idle and slow clients. */
  private static final Duration IDLE_TIME = Duration.ofSeconds(90);

  private static final List<Duration> PAUSES =
      List.of(Duration.ofSeconds(5), Duration.ofSeconds(20), Duration.ofSeconds(60));

  @Option(
      names = "--faults",
      required = true,
      description = "Fault scenario to run: ${COMPLETION-CANDIDATES}.")
  private Fault fault;

  @Option(
      names = "--seed",
      description = "Random seed, to repeat the choices of an earlier run. Default: a new seed.")
  private @Nullable Long seed;

  @Option(
      names = "--brokers",
      defaultValue = "3",
      description =
          "Number of brokers, from 1 to 9. Must be 3 for --faults damage, combined, restart and"
              + " restore. Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(
      names = "--kills",
      defaultValue = "200",
      description = "For --faults kill: minimum number of kills. Default: ${DEFAULT-VALUE}.")
  private int kills;

  @Option(
      names = "--events",
      defaultValue = "1000000",
      description =
          "For --faults kill: minimum number of acknowledged events. Default: ${DEFAULT-VALUE}.")
  private long events;

  @Option(
      names = "--damages",
      defaultValue = "2000",
      description =
          "For --faults damage: minimum number of faults to inject. Default: ${DEFAULT-VALUE}.")
  private int damageCount;

  @Option(
      names = "--requests",
      defaultValue = "100000",
      description = "For --faults requests: number of requests. Default: ${DEFAULT-VALUE}.")
  private long requests;

  @Option(names = "--tls", description = "For --faults clients: connect with TLS.")
  private boolean usesTls;

  @Option(
      names = "--restores",
      defaultValue = "100",
      description = "For --faults restore: number of restores. Default: ${DEFAULT-VALUE}.")
  private int restores;

  @Option(
      names = "--minutes",
      defaultValue = "60",
      description =
          "Time limit after which no new round starts. With --faults clients, no round starts"
              + " that would exceed it. Default: ${DEFAULT-VALUE}.")
  private int minutes;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "For --faults nodes: number of nodes, up to 9. With more than three, brokers are"
              + " reassigned continuously. Default: 3. For --faults combined: 1 or 3. Default: 1."
              + " For --faults due: 1 or 3. Default: 3."
              + " For --faults restart and restore: 1 or 3. Default: 3.")
  private @Nullable Integer nodeCount;

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "CASE",
      description =
          "For --faults matrix: the cases to run, such as drain:kill, drain or kill. Default: all,"
              + " in random order.")
  private List<String> cases = new ArrayList<>();

  @Option(
      names = "--upgrade-from",
      paramLabel = "DIR",
      description = "For --faults restart: a built checkout of an older version to upgrade from.")
  private @Nullable Path upgradeFrom;

  @Option(
      names = "--dir",
      defaultValue = "ottla-data",
      description = "Parent of the server's working directory. Default: ./${DEFAULT-VALUE}.")
  private Path directory;

  @Option(names = "--keep", description = "Keep the server's working directory after the run.")
  private boolean keep;

  @Spec private CommandSpec command;

  /** The fault scenarios, named as in {@code --faults}. */
  enum Fault {
    kill,
    damage,
    clock,
    due,
    full,
    heap,
    pause,
    restart,
    clients,
    requests,
    idle,
    nodes,
    matrix,
    combined,
    restore
  }

  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    System.getProperties().putIfAbsent("logback.configurationFile", "io/ottla/torture/logback.xml");
    System.exit(new CommandLine(new Main()).execute(arguments));
  }

  @Override
  public Integer call() throws InterruptedException {
    boolean isCombined =
        fault == Fault.combined || fault == Fault.restart || fault == Fault.restore;
    boolean needsThreeBrokers = fault == Fault.damage || isCombined;
    if (brokers < 1 || brokers > 9 || (needsThreeBrokers && brokers != 3)) {
      throw new ParameterException(
          command.commandLine(),
          "--brokers must be 1 to 9, and 3 for --faults damage, combined, restart and restore");
    }
    if ((isCombined || fault == Fault.due) && nodeCount() != 1 && nodeCount() != 3) {
      throw new ParameterException(
          command.commandLine(),
          "--nodes must be 1 or 3 for --faults combined, due, restart and restore");
    }
    if (olderBuild().filter(build -> fault != Fault.restart || !build.exists()).isPresent()) {
      throw new ParameterException(
          command.commandLine(), "--upgrade-from requires --faults restart and a built checkout");
    }
    if (usesTls && fault != Fault.clients) {
      throw new ParameterException(command.commandLine(), "--tls requires --faults clients");
    }
    if (restores < 1) {
      throw new ParameterException(command.commandLine(), "--restores must be at least 1");
    }
    long effectiveSeed = seed == null ? System.nanoTime() : seed;
    Run.print("seed %d", effectiveSeed);
    Run run = Run.of(effectiveSeed, directory, keep).withBrokers(brokers);
    try {
      if (!runScenario(run)) {
        Run.print("this scenario is not supported on this machine: see docs/internals/torture.md");
        return EXIT_UNSUPPORTED;
      }
    } catch (IOException e) {
      e.printStackTrace(command.commandLine().getErr());
      run.findings().add(Anomaly.INCOMPLETE_RUN, e.toString());
    }
    return reportFindings(run);
  }

  private Optional<PackagedServer> olderBuild() {
    return Optional.ofNullable(upgradeFrom)
        .map(checkout -> new PackagedServer(checkout.resolve("server/target")));
  }

  private int nodeCount() {
    return Objects.requireNonNullElse(nodeCount, fault == Fault.combined ? 1 : 3);
  }

  /** Runs the selected scenario. Returns false if it is not supported on this machine. */
  private boolean runScenario(Run run) throws IOException, InterruptedException {
    boolean supported = true;
    switch (fault) {
      case kill ->
          new KillScenario(run, new KillScenario.Goal(kills, events, Duration.ofMinutes(minutes)))
              .execute();
      case damage ->
          new FileDamageScenario(run, damageCount, Duration.ofMinutes(minutes)).execute();
      case clock -> new ClockJumpScenario(run, CLOCK_JUMPS).execute();
      case due -> new DueTimeScenario(run, nodeCount()).execute();
      case full ->
          supported = new DiskFullScenario(run, DISK_FILLS, DISK_RECOVERY_TIMEOUT).execute();
      case restart ->
          new CombinedScenario(run, Duration.ofMinutes(minutes), nodeCount())
              .executeRollingRestart(olderBuild());
      case heap -> new OutOfMemoryScenario(run, HEAP_FILLS).execute();
      case pause -> supported = new PauseScenario(run, PAUSES).execute();
      case clients ->
          new HostileClientsScenario(run, BASELINE_TIME, HOSTILE_TIME, Duration.ofMinutes(minutes))
              .execute(usesTls);
      case requests -> new MalformedRequestsScenario(run, requests).execute();
      case nodes ->
          supported =
              new MultiNodeScenario(run, Duration.ofMinutes(minutes), nodeCount()).execute();
      case matrix -> supported = matrixScenario(run).execute();
      case combined ->
          new CombinedScenario(run, Duration.ofMinutes(minutes), nodeCount()).execute();
      case restore ->
          new CombinedScenario(run, Duration.ZERO, nodeCount()).executeRestores(restores);
      case idle -> new IdleConnectionsScenario(run, IDLE_TIME).execute();
    }
    return supported;
  }

  private MatrixScenario matrixScenario(Run run) {
    try {
      return new MatrixScenario(run, cases, Duration.ofMinutes(minutes));
    } catch (IllegalArgumentException e) {
      throw new ParameterException(command.commandLine(), e.getMessage(), e);
    }
  }

  private static int reportFindings(Run run) {
    if (run.findings().isEmpty()) {
      Run.print("nothing was lost, duplicated, moved or changed");
      return 0;
    }
    run.findings().lines().forEach(line -> Run.print("%s", line));
    Run.print("seed %d: %s", run.seed(), run.findings().counts());
    return 1;
  }
}
