package io.ottla.cli.backup;

import io.ottla.cli.backup.ProgressReporter.Step;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Table;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import io.ottla.client.wire.Request;
import io.ottla.storage.bucket.BucketUrl;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla backup}. */
@Command(
    name = "backup",
    description = "Manages backups.",
    mixinStandardHelpOptions = true,
    subcommands = {
      BackupCommands.Init.class,
      BackupCommands.Status.class,
      BackupCommands.Now.class,
      OfflineBackupCommand.Verify.class,
      OfflineBackupCommand.Copy.class,
      BackupCommands.Leases.class,
      BackupCommands.Retire.class,
      BackupCommands.Delete.class
    })
public final class BackupCommands {
  private BackupCommands() {}

  static String describe(EventRange range) {
    return "offsets %s to %s of partition %s of topic %s"
        .formatted(range.firstOffset(), range.lastOffset(), range.partition(), range.topic());
  }

  private static Step currentStep(Backups backups, String name) {
    try {
      BackupProgress progress = backups.progress(name);
      return new Step(progress.phase(), progress.doneBytes(), progress.totalBytes());
    } catch (OttlaException e) {
      return new Step("waiting for the server");
    }
  }

  @Command(
      name = "init",
      description = {
        "Makes the server's configured directory a bucket. Mount its volume first.",
        "Stability: stable."
      })
  static final class Init extends BackupSubcommand {
    @Option(
        names = "--force",
        description = "Proceed although the volume seems to be missing, and begin a new backup.")
    private boolean force;

    @Override
    protected void run(Backups backups) {
      String warning = backups.initialize(force);
      if (warning != null) {
        console().printMessage("warning: " + warning);
      }
      report("the bucket is ready");
    }
  }

  @Command(
      name = "status",
      description = {
        "Lists the backups and their restore points. Fails if any has an error.",
        "Stability: stable."
      })
  static final class Status extends BackupSubcommand {
    @Option(
        names = "--from",
        paramLabel = "URL",
        converter = LocationConverter.class,
        description = {
          "An s3:// URL, or a directory on the server. Default: the server's bucket.",
          "Stability: experimental."
        })
    private @Nullable BucketUrl from;

    @Override
    protected void run(Backups backups) {
      BackupListing listing = backups.status(from == null ? null : from.toString());
      print(listing.json(), () -> printTable(listing));
      console().flush();
      for (BackupListing.Entry entry : listing.clusters()) {
        if (entry.erasureWarning() != null) {
          console().printMessage("warning: " + entry.name() + ": " + entry.erasureWarning());
        }
      }
      List<String> errors =
          Stream.concat(
                  Stream.ofNullable(listing.error()),
                  listing.clusters().stream()
                      .filter(entry -> entry.error() != null)
                      .map(entry -> entry.name() + ": " + entry.error()))
              .toList();
      errors.forEach(console()::printMessage);
      if (!errors.isEmpty()) {
        markFailed();
      }
    }

    private void printTable(BackupListing listing) {
      console().printLine("bucket " + listing.bucket());
      Table table =
          new Table("CLUSTER", "STATE", "OLDEST POINT", "NEWEST POINT", "LAG", "SCRUBBED");
      for (BackupListing.Entry entry : listing.clusters()) {
        Long lagMs = entry.lagMs();
        table.addRow(
            nameOf(entry, listing),
            entry.state(),
            entry.oldestRestorePoint(),
            entry.newestRestorePoint(),
            lagMs == null ? null : String.format(Locale.ROOT, "%.1f s", lagMs / 1e3),
            entry.checkedAt());
      }
      table.print(console());
      listing.clusters().forEach(entry -> printDamage(nameOf(entry, listing), entry.damage()));
      if (!listing.deletedTopics().isEmpty()) {
        Table deleted = new Table("CLUSTER", "DELETED TOPIC", "ID", "DELETED AT");
        listing
            .deletedTopics()
            .forEach(topic ->
                deleted.addRow(topic.cluster(), topic.name(), topic.id(), topic.deletedAt()));
        console().printLine("");
        deleted.print(console());
      }
    }

    private static String nameOf(BackupListing.Entry entry, BackupListing listing) {
      boolean isAmbiguous =
          listing.clusters().stream().filter(other -> other.name().equals(entry.name())).count()
              > 1;
      return isAmbiguous ? entry.name() + "-" + entry.id() : entry.name();
    }

    private void printDamage(String name, @Nullable List<BackupListing.Damage> objects) {
      if (objects == null) {
        console().printLine(name + ": not checked for damage; 'ottla backup verify' does that");
        return;
      }
      for (BackupListing.Damage damage : objects) {
        EventRange range = damage.unavailable();
        console()
            .printLine(
                "%s: %s is %s%s"
                    .formatted(
                        name,
                        damage.object(),
                        damage.reason(),
                        range == null ? "" : ", and has " + describe(range)));
      }
    }
  }

  @Command(
      name = "now",
      description = {"Waits until all acknowledged changes are backed up.", "Stability: stable."})
  static final class Now extends BackupSubcommand {
    @Mixin private ClusterOption cluster;

    @Option(
        names = "--to",
        paramLabel = "URL",
        converter = LocationConverter.class,
        description =
            "Write a one-off backup to an s3:// URL, or to a directory on the server. Default: the"
                + " server's bucket.")
    private @Nullable BucketUrl to;

    @Option(
        names = "--take-over",
        description = {
          "Resume a fenced backup, and fence any other server that writes it.",
          "Stability: experimental."
        })
    private @Nullable Boolean takesOver;

    @Option(
        names = "--accept-loss",
        description = {
          "Permanently give up the offloaded events whose objects are missing or corrupt.",
          "Stability: experimental."
        })
    private @Nullable Boolean acceptsLoss;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(Backups backups) {
      String name = Objects.requireNonNullElseGet(cluster.name(), () -> defaultClusterName());

      Settings options =
          Settings.NONE
              .with("to", to == null ? null : to.toString())
              .with("take_over", takesOver)
              .with("accept_loss", acceptsLoss);
      Request request = Backups.backUpRequest(name, options);
      if (Boolean.TRUE.equals(acceptsLoss) || planOptions.isDryRun()) {
        review(request, PlanReview.always(planOptions));
      }
      RestorePoint point;
      try (var _ = ProgressReporter.start(console(), () -> currentStep(backups, name))) {
        point = backups.backUp(request);
      }
      point.lost().forEach(range -> console().printMessage("lost " + describe(range)));
      console()
          .printLine(
              json()
                  ? point.json()
                  : "backed up cluster %s at %s%s"
                      .formatted(name, point.time(), describeDestination()));
    }

    private String describeDestination() {
      return switch (to) {
        case null -> "";
        case BucketUrl.S3 bucket -> " to " + bucket;
        case BucketUrl.Directory directory -> " to " + directory + " on the server";
      };
    }

    private String defaultClusterName() {
      try (OttlaAdmin admin = new OttlaAdmin(server())) {
        return ClusterOption.defaultAmong(admin.listClusters())
            .orElseThrow(() -> CommandFailure.usage("the server has no clusters"));
      }
    }
  }

  @Command(
      name = "leases",
      description = {
        "Lists the clusters that may need offloaded segments of a backup.",
        "Stability: experimental."
      })
  static final class Leases extends BackupSubcommand {
    @Parameters(paramLabel = "CLUSTER", description = "The cluster, as backup status shows it.")
    private String name;

    @Override
    protected void run(Backups backups) {
      BackupLeases listing = backups.leases(name);
      Table table = new Table("HOLDER", "STATE", "RUNS", "EXPIRES");
      for (BackupLeases.Lease lease : listing.leases()) {
        table.addRow(
            lease.holder(),
            lease.state(),
            lease.isLocal() ? "here" : "elsewhere",
            lease.expiresAt());
      }
      print(listing.json(), () -> table.print(console()));
    }
  }

  @Command(
      name = "retire",
      description = {
        "Declares that a lease holder of a backup will never run again.",
        "Stability: experimental."
      })
  static final class Retire extends BackupSubcommand {
    @Parameters(
        index = "0",
        paramLabel = "CLUSTER",
        description = "The cluster, as backup status shows it.")
    private String name;

    @Parameters(
        index = "1",
        paramLabel = "HOLDER",
        description = "The lease holder, as backup leases shows it.")
    private String holder;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(Backups backups) {
      reviewNextRequest(PlanReview.always(planOptions));
      backups.retire(name, holder);
      report("retired holder " + holder + " of the backup of cluster " + name);
    }
  }

  @Command(
      name = "delete",
      description = {"Permanently deletes the backup of a deleted cluster.", "Stability: stable."})
  static final class Delete extends BackupSubcommand {
    @Parameters(paramLabel = "CLUSTER", description = "The cluster, as backup status shows it.")
    private String name;

    @Option(
        names = "--force",
        description =
            "Also delete the backup of a lost cluster, or one with offloaded events. If that"
                + " cluster still runs elsewhere, it loses those events.")
    private boolean force;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(Backups backups) {
      Request request = Backups.deletionRequest(name, force);
      review(request, new PlanReview(planOptions, PlanReview.When.ALWAYS, force));
      try (var _ = ProgressReporter.start(console(), () -> currentStep(backups, name))) {
        backups.delete(request);
      }
      report("deleted the backup of cluster " + name);
    }
  }
}
