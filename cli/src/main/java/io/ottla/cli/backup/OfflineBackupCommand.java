package io.ottla.cli.backup;

import io.ottla.cli.backup.ProgressReporter.Step;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ConsoleCommand;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.cluster.backup.restore.BackupVerifier;
import io.ottla.cluster.backup.restore.RestorePointSummary;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.backup.restore.RestoreTime;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceException;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Base class of the commands that read one restore point directly from a bucket, with this
 * process's credentials.
 */
abstract class OfflineBackupCommand extends ConsoleCommand {
  private final String outcome;

  @Parameters(
      index = "0",
      paramLabel = "URL",
      converter = LocationConverter.class,
      description = "The bucket or directory that contains the backup.")
  private BucketUrl source;

  @Option(
      names = "--cluster",
      paramLabel = "CLUSTER",
      description = "The cluster in the backup. Optional if there is only one.")
  private @Nullable String cluster;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = RestoreTimeConverter.class,
      description = RestoreTimeConverter.DESCRIPTION + " Default: the newest one.")
  private @Nullable Instant time;

  @Option(names = "--json", description = "Print JSON.")
  private boolean json;

  private OfflineBackupCommand(String outcome) {
    this.outcome = outcome;
  }

  abstract RestorePointSummary run(
      ObjectStore store, Optional<String> name, Optional<Instant> at, RestoreProgress progress)
      throws IOException;

  @Override
  public final Integer call() throws IOException {
    try {
      RestoreTime.check(Optional.ofNullable(time), Instant.now());
    } catch (ServiceException e) {
      throw CommandFailure.usage(e.error().detail());
    }
    var step = new AtomicReference<>(new Step("reading the backup"));
    RestorePointSummary point;
    try (ObjectStore store = source.open();
        var _ = ProgressReporter.start(console(), step::get)) {
      point =
          run(
              store,
              Optional.ofNullable(cluster),
              Optional.ofNullable(time),
              (phase, done, total) -> step.set(new Step(phase, done, total)));
    } catch (ServiceException e) {
      throw CommandFailure.failed(e.error().detail());
    }
    console().printLine(json ? toJson(point) : toText(point));
    return ExitCode.OK;
  }

  private String toText(RestorePointSummary point) {
    return String.format(
        Locale.ROOT,
        "%s: cluster %s at %s, %,d objects, %,d bytes",
        outcome,
        point.cluster(),
        point.time(),
        point.objects(),
        point.sizeBytes());
  }

  private static String toJson(RestorePointSummary point) {
    return new JsonObject()
        .put("cluster", point.cluster())
        .put("restore_point", point.restorePoint())
        .put("time", point.time())
        .put("objects", point.objects())
        .put("size_bytes", point.sizeBytes())
        .toString();
  }

  @Command(
      name = "verify",
      description = {
        "Checks the objects of a restore point, and replays it. Needs no server.",
        "Stability: stable."
      })
  static final class Verify extends OfflineBackupCommand {
    @Option(
        names = "--temp-dir",
        paramLabel = "DIR",
        description =
            "A directory with space for one replica of the cluster. Default: the system's temporary"
                + " directory.")
    private Path tempDirectory = Path.of(System.getProperty("java.io.tmpdir"));

    Verify() {
      super("intact");
    }

    @Override
    RestorePointSummary run(
        ObjectStore store, Optional<String> name, Optional<Instant> at, RestoreProgress progress)
        throws IOException {
      if (!Files.isDirectory(tempDirectory)) {
        throw CommandFailure.usage("directory not found: " + tempDirectory);
      }
      // The directory will contain events, so it must also be deleted after a signal.
      AtomicBoolean isCancelled = new AtomicBoolean();
      console().onStopSignals(() -> isCancelled.set(true));
      Path scratch = Files.createTempDirectory(tempDirectory, "ottla-verify-");
      try {
        return BackupVerifier.verify(
            store,
            name,
            at,
            scratch,
            (phase, done, total) -> {
              if (isCancelled.get()) {
                throw CommandFailure.failed("the verification was cancelled");
              }
              progress.report(phase, done, total);
            });
      } finally {
        new SystemDisk().deleteTree(scratch);
      }
    }
  }

  @Command(
      name = "copy",
      description = {
        "Copies one restore point, as an independent backup. Needs no server.",
        "Stability: stable."
      })
  static final class Copy extends OfflineBackupCommand {
    @Parameters(
        index = "1",
        paramLabel = "TO",
        converter = LocationConverter.class,
        description = "The bucket or directory for the copy.")
    private BucketUrl destination;

    Copy() {
      super("copied");
    }

    @Override
    RestorePointSummary run(
        ObjectStore store, Optional<String> name, Optional<Instant> at, RestoreProgress progress)
        throws IOException {
      if (destination instanceof BucketUrl.Directory(Path directory)) {
        owners().check(directory);
      }
      try (ObjectStore target = destination.open()) {
        return BackupCopier.copy(store, target, name, at, progress, _ -> {});
      }
    }
  }
}
