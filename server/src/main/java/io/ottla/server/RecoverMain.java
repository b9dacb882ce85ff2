package io.ottla.server;

import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.platform.disk.IoFailure;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceException;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Entry point of {@code ./ottla recover}. Exits with 0 if the report or recovery completes, with 1
 * if the recovery fails entirely or for some groups, and with 2 for invalid options.
 */
@Command(
    name = "./ottla recover",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Offline disaster recovery. Reports on the data directories of a stopped server, assigns a"
          + " directory to a broker when startup would reject it, or rebuilds all replicas of a"
          + " Raft group from the newest one. For several nodes, see ./ottla node recover-cells.",
      "Without --execute, this is a dry run that changes nothing.",
      "Stability: experimental."
    })
public final class RecoverMain implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      defaultValue = "ottla-data",
      description =
          "A data directory of the server. Specify all of them, as for ./ottla serve. Default:"
              + " ./${DEFAULT-VALUE}.")
  private List<Path> dataDirectories;

  @ArgGroup private @Nullable RecoveryMode mode;

  @Option(
      names = "--execute",
      description = "Apply the changes. Back up the data directories first.")
  private boolean execute;

  @Option(
      names = {"-y", "--yes"},
      description = "Confirm in advance. Required if there is no terminal to ask on.")
  private boolean isConfirmed;

  private RecoverMain() {}

  /** The mutually exclusive recovery modes. */
  private static final class RecoveryMode {
    @ArgGroup(exclusive = false)
    private @Nullable AdoptionOptions adoption;

    @ArgGroup(exclusive = false)
    private @Nullable UncleanRecoveryOptions uncleanRecovery;
  }

  /**
   * Options for unclean recovery, which copies one broker's replica of a group to all its members.
   */
  private static final class UncleanRecoveryOptions {
    @Option(
        names = "--cluster",
        paramLabel = "NAME",
        required = true,
        description =
            "Recover every Raft group of this cluster that could not elect a leader at the next"
                + " startup. Acknowledged events that no replica has are LOST; the output says what"
                + " is known about them. If one group fails, the others are still recovered and the"
                + " exit code is 1.")
    private String cluster;

    @Option(
        names = "--group",
        paramLabel = "N",
        description = "Recover only this Raft group (0 is the metadata group).")
    private @Nullable Integer group;

    @Option(
        names = "--from-broker",
        paramLabel = "B",
        description = "Keep the replicas of this broker, even if another has more entries.")
    private @Nullable Integer sourceBroker;
  }

  /** Options for assigning an existing directory to a broker. */
  private static final class AdoptionOptions {
    @Option(
        names = "--adopt",
        paramLabel = "DIR",
        required = true,
        description = "The directory to assign to a broker, for example a quarantined one.")
    private Path directory;

    @Option(
        names = "--log-directory",
        paramLabel = "NAME",
        required = true,
        description = "With --adopt: the log_directory of the broker's cluster.")
    private String logDirectory;

    @Option(
        names = "--broker",
        paramLabel = "K",
        required = true,
        description = "With --adopt: the id of the broker.")
    private int broker;
  }

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    System.exit(run(arguments));
  }

  /** Runs the program and returns its exit code. */
  static int run(String... arguments) {
    return new CommandLine(new RecoverMain()).execute(arguments);
  }

  private OfflineRecovery open() throws IOException {
    List<Path> absolutePaths =
        dataDirectories.stream().map(path -> path.toAbsolutePath().normalize()).toList();
    new ServerFiles("recover", spec).checkData(absolutePaths);
    return OfflineRecovery.open(absolutePaths, new SystemDisk(), Clock.systemUTC());
  }

  @Override
  @SuppressWarnings("SystemConsoleNull") // Java 25 has no console without a terminal.
  public Integer call() {
    if (execute && mode != null && !isConfirmed) {
      Console terminal = System.console();
      if (terminal == null || !terminal.isTerminal()) {
        throw new ParameterException(
            spec.commandLine(), "to confirm without a terminal, add --yes");
      }
      String reply = terminal.readLine("replace the data that the dry run lists? [y/N] ");
      if (reply == null || !reply.strip().matches("(?i)y|yes")) {
        return fail("nothing was changed");
      }
    }
    try (var recovery = open()) {
      if (mode == null) {
        recovery.report().forEach(System.out::println);
        return 0;
      }
      runRecovery(recovery, mode).forEach(System.out::println);
      return 0;
    } catch (IOException | ServiceException e) {
      return fail(IoFailure.reason(e));
    }
  }

  private List<String> runRecovery(OfflineRecovery recovery, RecoveryMode selectedMode)
      throws IOException {
    UncleanRecoveryOptions options = selectedMode.uncleanRecovery;
    if (options != null) {
      OptionalInt source =
          options.sourceBroker == null ? OptionalInt.empty() : OptionalInt.of(options.sourceBroker);
      return options.group == null
          ? recovery.recoverAllGroups(options.cluster, source, execute)
          : recovery.recoverGroup(options.cluster, options.group, source, execute);
    }
    AdoptionOptions adoption = Objects.requireNonNull(selectedMode.adoption);
    return recovery.adopt(
        adoption.logDirectory, adoption.broker, adoption.directory.toAbsolutePath(), execute);
  }

  private static int fail(String reason) {
    System.err.println("ottla: cannot recover: " + reason);
    return 1;
  }
}
