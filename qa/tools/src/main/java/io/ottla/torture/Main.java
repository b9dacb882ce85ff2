package io.ottla.torture;

import io.ottla.torture.damage.DamageAttack;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code ./ottla torture}. The exit code is 0 if nothing was found and 1 if an anomaly was. It is 2
 * for options that are not understood, and 77 if the attack cannot be made on this machine.
 */
@Command(
    name = "./ottla torture",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description =
        "Starts a server of its own, attacks it, and checks that nothing acknowledged is lost,"
            + " doubled, moved or changed. See docs/internals/torture.md.")
public final class Main implements Callable<Integer> {
  static final int NOT_POSSIBLE = 77;

  private static final int JUMPS = 7;
  private static final int FILLINGS = 2;
  private static final Duration BACK_WITHIN = Duration.ofSeconds(10);
  private static final int FULL_HEAPS = 10;

  /**
   * The time of a round without hostile clients. Together with {@link #ATTACK}, it makes a minute.
   */
  private static final Duration CALM = Duration.ofSeconds(15);

  private static final Duration ATTACK = Duration.ofSeconds(45);

  /** Longer than the server waits for a client. */
  private static final Duration IDLE = Duration.ofSeconds(90);

  private static final List<Duration> PAUSES =
      List.of(Duration.ofSeconds(5), Duration.ofSeconds(20), Duration.ofSeconds(60));

  @Option(
      names = "--faults",
      required = true,
      description = "What is done to the server: ${COMPLETION-CANDIDATES}.")
  private Fault fault;

  @Option(
      names = "--seed",
      description = "Makes the same choices as the run that printed it. Default: a new one.")
  private @Nullable Long seed;

  @Option(
      names = "--brokers",
      defaultValue = "3",
      description = "all but damage: how many the cluster has, 1 to 9. Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(
      names = "--kills",
      defaultValue = "200",
      description = "kill: how many at least. Default: ${DEFAULT-VALUE}.")
  private int kills;

  @Option(
      names = "--events",
      defaultValue = "1000000",
      description = "kill: how many events are to be acknowledged. Default: ${DEFAULT-VALUE}.")
  private long events;

  @Option(
      names = "--damages",
      defaultValue = "2000",
      description = "damage: how many at least. Default: ${DEFAULT-VALUE}.")
  private int damages;

  @Option(
      names = "--requests",
      defaultValue = "100000",
      description = "requests: how many. Default: ${DEFAULT-VALUE}.")
  private long requests;

  @Option(
      names = "--minutes",
      defaultValue = "60",
      description =
          "No new round is begun after so long; clients: no round that would end later. Default:"
              + " ${DEFAULT-VALUE}.")
  private int minutes;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description =
          "nodes: how many, up to 9. With more than three, brokers move all the time. Default:"
              + " ${DEFAULT-VALUE}.")
  private int nodeCount;

  @Option(
      names = "--dir",
      defaultValue = "ottla-data",
      description = "Where the server's directory is made. Default: ./${DEFAULT-VALUE}.")
  private Path directory;

  @Option(names = "--keep", description = "Leave the server's directory there.")
  private boolean keep;

  @Spec private CommandSpec command;

  /** The kinds of attack on a server. */
  enum Fault {
    kill,
    damage,
    clock,
    full,
    heap,
    pause,
    clients,
    requests,
    idle,
    nodes
  }

  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    System.exit(new CommandLine(new Main()).execute(arguments));
  }

  @Override
  public Integer call() throws InterruptedException {
    if (brokers < 1 || brokers > 9 || (fault == Fault.damage && brokers != 3)) {
      throw new ParameterException(
          command.commandLine(), "--brokers must be 1 to 9, and 3 for --faults damage");
    }
    long chosen = seed == null ? System.nanoTime() : seed;
    Run.say("seed %d", chosen);
    Run run = Run.of(chosen, directory, keep).with(brokers);
    try {
      if (!attack(run)) {
        Run.say("this attack cannot be made here: see docs/internals/torture.md");
        return NOT_POSSIBLE;
      }
    } catch (IOException e) {
      e.printStackTrace(command.commandLine().getErr());
      run.findings().add(Anomaly.NOT_DONE, e.toString());
    }
    return verdict(run);
  }

  /** Makes the attack. Returns false if this machine cannot. */
  private boolean attack(Run run) throws IOException, InterruptedException {
    boolean possible = true;
    switch (fault) {
      case kill ->
          new KillAttack(run, new KillAttack.Goal(kills, events, Duration.ofMinutes(minutes)))
              .attack();
      case damage -> new DamageAttack(run, damages, Duration.ofMinutes(minutes)).attack();
      case clock -> new ClockAttack(run, JUMPS).attack();
      case full -> possible = new FullAttack(run, FILLINGS, BACK_WITHIN).attack();
      case heap -> new HeapAttack(run, FULL_HEAPS).attack();
      case pause -> possible = new PauseAttack(run, PAUSES).attack();
      case clients -> new ClientsAttack(run, CALM, ATTACK, Duration.ofMinutes(minutes)).attack();
      case requests -> new RequestsAttack(run, requests).attack();
      case nodes ->
          possible = new NodesAttack(run, Duration.ofMinutes(minutes), nodeCount).attack();
      case idle -> new IdleAttack(run, IDLE).attack();
    }
    return possible;
  }

  private static int verdict(Run run) {
    if (run.findings().isEmpty()) {
      Run.say("nothing was lost, doubled, moved or changed");
      return 0;
    }
    run.findings().lines().forEach(line -> Run.say("%s", line));
    Run.say("seed %d: %s", run.seed(), run.findings().counts());
    return 1;
  }
}
