package io.ottla.server;

import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The program {@code ./ottla recover}. The exit code is 0 if the report or the recovery is
 * complete. It is 1 if the recovery fails, or fails for some of the groups that need it. It is 2
 * for options that the program does not understand.
 */
@Command(
    name = "./ottla recover",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Says what lies in the data directories of a server that is not running, makes a directory a"
          + " broker's own where no start would, and makes one replica of a group all of them.",
      "Without --execute nothing is changed."
    })
public final class RecoverMain implements Callable<Integer> {
  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      defaultValue = "ottla-data",
      description = "As the server gets them, all of them. Default: ./${DEFAULT-VALUE}.")
  private List<Path> dataDirectories;

  @ArgGroup private @Nullable Recovery recovery;

  @Option(names = "--execute", description = "Do it. Make a copy of the data directories before.")
  private boolean execute;

  private RecoverMain() {}

  /** The ways to recover, at most one of which is chosen. */
  private static final class Recovery {
    @Option(
        names = "--standalone",
        required = true,
        description =
            "Make one of several nodes a server of its own, if all others are lost for good.")
    private boolean standalone;

    @ArgGroup(exclusive = false)
    private @Nullable Adoption adoption;

    @ArgGroup(exclusive = false)
    private @Nullable Salvage salvage;
  }

  /** The options that give one broker's replica of a group to all members of the group. */
  private static final class Salvage {
    @Option(
        names = "--cluster",
        paramLabel = "NAME",
        required = true,
        description = "In this cluster, for a group that nothing else can save,")
    private String cluster;

    @ArgGroup(multiplicity = "1")
    private Groups groups;

    @Option(
        names = "--from-broker",
        paramLabel = "B",
        required = true,
        description =
            "get what this broker holds of it. Acked events that it lacks are GIVEN UP: what is"
                + " printed says how many at most.")
    private int from;
  }

  /** The options that name one group, or all groups that need a recovery. */
  private static final class Groups {
    @Option(
        names = "--group",
        paramLabel = "N",
        required = true,
        description = "all members of this group (0 is the metadata group)")
    private int group;

    @Option(
        names = "--all-groups",
        required = true,
        description =
            "(or of each group that the next start would find no leader for, one after the other;"
                + " exit code 1 if one of them cannot be, the others are done all the same)")
    private boolean all;
  }

  /** The options that make a directory the directory of a broker. */
  private static final class Adoption {
    @Option(
        names = "--adopt",
        paramLabel = "DIR",
        required = true,
        description = "This directory, for example one that was set aside,")
    private Path directory;

    @Option(
        names = "--log-directory",
        paramLabel = "NAME",
        required = true,
        description = "becomes, in the cluster with this log_directory,")
    private String logDirectory;

    @Option(
        names = "--broker",
        paramLabel = "K",
        required = true,
        description = "the one of this broker.")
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

  @Override
  public Integer call() {
    List<Path> absolute =
        dataDirectories.stream().map(path -> path.toAbsolutePath().normalize()).toList();
    try (var recover = OfflineRecovery.open(absolute, new SystemDisk(), Clock.systemUTC())) {
      if (recovery == null) {
        recover.report().forEach(System.out::println);
        return 0;
      }
      return switch (answer(recover, recovery)) {
        case ServiceResult.Ok<List<String>>(List<String> lines) -> {
          lines.forEach(System.out::println);
          yield 0;
        }
        case ServiceResult.Rejected<List<String>>(ServiceError refusal) -> fail(refusal.detail());
      };
    } catch (IOException e) {
      return fail(e.getMessage());
    }
  }

  private ServiceResult<List<String>> answer(OfflineRecovery recover, Recovery chosen)
      throws IOException {
    if (chosen.standalone) {
      return recover.convertToStandalone(execute);
    }
    Salvage salvage = chosen.salvage;
    if (salvage != null) {
      return salvage.groups.all
          ? recover.recoverAllGroups(salvage.cluster, salvage.from, execute)
          : recover.recoverGroup(salvage.cluster, salvage.groups.group, salvage.from, execute);
    }
    Adoption adoption = Objects.requireNonNull(chosen.adoption);
    return recover.adopt(
        adoption.logDirectory, adoption.broker, adoption.directory.toAbsolutePath(), execute);
  }

  private static int fail(String reason) {
    System.err.println("ottla: cannot recover: " + reason);
    return 1;
  }
}
