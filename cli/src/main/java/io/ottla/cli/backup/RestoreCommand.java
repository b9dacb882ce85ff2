package io.ottla.cli.backup;

import io.ottla.cli.backup.ProgressReporter.Step;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.Settings;
import io.ottla.storage.bucket.BucketUrl;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla restore}: has a running server restore a cluster or topics. */
@Command(
    name = "restore",
    description = {
      "Restores a cluster, or some of its topics, from a backup.",
      "No topic is replaced, and a cluster only with --rewind. The server continues if this command"
          + " is interrupted.",
      "Stability: experimental."
    })
public final class RestoreCommand extends BackupSubcommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /** How long the server may be unreachable, as during a restart, before the command gives up. */
  private static final Duration SERVER_TIMEOUT = Duration.ofMinutes(2);

  @Parameters(
      paramLabel = "CLUSTER",
      arity = "0..1",
      description = "The cluster in the backup. Optional if there is only one.")
  private @Nullable String cluster;

  @Option(
      names = "--from",
      paramLabel = "URL",
      converter = LocationConverter.class,
      description = "An s3:// URL, or a directory on the server. Default: the server's bucket.")
  private @Nullable BucketUrl from;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = RestoreTimeConverter.class,
      description =
          RestoreTimeConverter.DESCRIPTION + " Default: the newest one that has the topics.")
  private @Nullable Instant at;

  @Option(
      names = "--take-over",
      description =
          "Proceed although another server may still write this backup, and fence that server's"
              + " backup.")
  private @Nullable Boolean takesOver;

  @Option(
      names = "--drill",
      description =
          "Test the restore: the cluster never writes to the bucket, and its webhooks and"
              + " schedules are paused.")
  private @Nullable Boolean isDrill;

  @Option(
      names = "--rewind",
      description =
          "Replace the running CLUSTER with its own state as of --at, and discard all later"
              + " changes. It is deleted only once its replacement is complete.")
  private @Nullable Boolean isRewind;

  @Option(
      names = "--force",
      description =
          "Proceed although damage hides later erasures by key, or a rewind discards unfinished"
              + " jobs or could not be undone.")
  private @Nullable Boolean isForced;

  @Option(
      names = "--dry-run",
      description =
          "Check the restore by replaying the backup in temporary files, and change nothing.")
  private @Nullable Boolean isDryRun;

  @Option(
      names = "--accept-loss",
      description = "Leave out the events of segments that are missing or corrupt, and list them.")
  private @Nullable Boolean acceptsLoss;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description =
          "Restore only this topic, into a running cluster. This undoes its deletion. Use NAME-ID"
              + " if several topics have had the name. Can be repeated.")
  private @Nullable List<String> topics;

  @Option(
      names = "--into",
      paramLabel = "CLUSTER",
      completionCandidates = Completions.Clusters.class,
      description =
          "Restore only topics, into this cluster, which is created if necessary. Default with"
              + " --topic: the cluster named in the backup.")
  private @Nullable String targetCluster;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "A new name for the topic. Allowed only when restoring a single topic.")
  private @Nullable String newTopicName;

  @Option(
      names = "--commits",
      negatable = true,
      description = "Restore the topics' committed offsets. Default: true, unless --as is given.")
  private @Nullable Boolean restoreOffsets;

  @Option(
      names = "--replay-queues",
      description =
          "Deliver all restored events through the topics' existing queues and webhooks. By"
              + " default, they continue with their progress at the restore point.")
  private boolean replayQueues;

  @Mixin private Confirmation confirmation;

  @Override
  protected void run(Backups backups) {
    if (cluster != null && cluster.contains("/")) {
      throw CommandFailure.usage(
          "expected a cluster name; use --from for the location of a backup");
    }
    if (Boolean.TRUE.equals(isRewind) && !changesNothing() && cluster != null && at != null) {
      confirm(
          confirmation, () -> "Discard all changes of cluster %s since %s?".formatted(cluster, at));
    }
    RestoredBackup restored = await(backups, backups.startRestore(options()));
    if (topics == null && targetCluster == null && newTopicName == null) {
      reportCluster(backups, restored);
    } else {
      reportTopics(restored);
    }
    String verb = changesNothing() ? "would lose " : "lost ";
    restored.lost().forEach(range -> console().printMessage(verb + BackupCommands.describe(range)));
    if (changesNothing()) {
      console().printMessage("this was a dry run: nothing was changed");
    } else if (Boolean.TRUE.equals(isDrill)) {
      console()
          .printMessage(
              "this is a drill: the cluster is not backed up, and its webhooks and schedules are"
                  + " paused");
    }
    print(restored.json(), () -> restored.topics().forEach(console()::printLine));
  }

  private boolean changesNothing() {
    return Boolean.TRUE.equals(isDryRun);
  }

  private String verb() {
    return changesNothing() ? "would restore" : "restored";
  }

  private void reportCluster(Backups backups, RestoredBackup restored) {
    console()
        .printMessage(
            "%s cluster %s as of %s".formatted(verb(), restored.cluster(), restored.time()));
    if (!Boolean.TRUE.equals(isDrill)) {
      console()
          .printMessage(
              "lost events: unknown. Anything that was acknowledged after that time may be"
                  + " missing");
    }
    if (restored.undoAt() != null) {
      String undo = "restore %s --rewind --at %s".formatted(restored.cluster(), restored.undoAt());
      console().printMessage("to undo this: " + commandLine(undo));
    }
    if (from == null && !Boolean.TRUE.equals(isDrill) && !changesNothing()) {
      String name = cluster == null ? restored.cluster() : cluster;
      reportEarlierHolders(backups, name);
    }
  }

  /**
   * Tells the operator how to retire the lease holders that a restore has replaced. Never fails.
   */
  private void reportEarlierHolders(Backups backups, String name) {
    try {
      for (var lease : backups.leases(name).leases()) {
        if (!lease.isLocal()) {
          console()
              .printMessage(
                  "the bucket keeps the segments of an earlier server. Once that is gone for good,"
                      + " run: "
                      + commandLine("backup retire %s %s".formatted(name, lease.holder())));
        }
      }
    } catch (OttlaException e) {
      console().printMessage("cannot list the leases of the backup: " + e.getMessage());
    }
  }

  private Settings options() {
    return Settings.NONE
        .with("cluster", cluster)
        .with("from", from == null ? null : from.toString())
        .with("at", at == null ? null : at.toString())
        .with("take_over", takesOver)
        .with("drill", isDrill)
        .with("rewind", isRewind)
        .with("force", isForced)
        .with("dry_run", isDryRun)
        .with("accept_loss", acceptsLoss)
        .with("topics", topics)
        .with("into", targetCluster)
        .with("as", newTopicName)
        .with("commits", restoreOffsets)
        .with("queues", replayQueues ? "replay" : null);
  }

  /** Polls until the restore has ended, also through elections and restarts. Throws its error. */
  private RestoredBackup await(Backups backups, RestoreStatus started) {
    AtomicReference<Step> step = new AtomicReference<>(new Step("restoring"));
    RestoreStatus status = started;
    long answeredNanos = System.nanoTime();
    try (var _ = ProgressReporter.start(console(), step::get)) {
      while (status.result() == null) {
        if (status.error() != null) {
          throw status.error();
        }
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        try {
          status = backups.restoreStatus(started.id());
          answeredNanos = System.nanoTime();
          BackupProgress progress = status.progress();
          if (progress != null) {
            step.set(new Step(progress.phase(), progress.doneBytes(), progress.totalBytes()));
          }
        } catch (OttlaException e) {
          if (!e.retriable() || System.nanoTime() - answeredNanos > SERVER_TIMEOUT.toNanos()) {
            console().printMessage("the restore may still run: see GET /restore/" + started.id());
            throw e;
          }
          step.set(new Step("waiting for the server"));
        }
      }
    }
    return status.result();
  }

  private void reportTopics(RestoredBackup restored) {
    console()
        .printMessage(
            "%s %s %s and the offsets of %s %s in cluster %s, as of %s"
                .formatted(
                    verb(),
                    restored.topics().size(),
                    restored.topics().size() == 1 ? "topic" : "topics",
                    restored.groups(),
                    restored.groups() == 1 ? "group" : "groups",
                    restored.cluster(),
                    restored.time()));
    console().printMessage(describeLoss(restored));
    if (restored.plan() != null) {
      printConsequences(restored.plan());
    }
    printNames(
        "these queues have their unfinished jobs and dead letters again",
        restored.restoredQueues());
    printNames(
        "the restore point has no progress for these queues, so they skip the restored events,"
            + " except those that are not due yet",
        restored.continuedQueues());
    printNames(
        "these queues deliver all restored events, including cancelled jobs",
        restored.replayedQueues());
    printNames(
        "a restore of topics does not recreate queues or webhooks. Recreate these (an early"
            + " start time redelivers completed jobs, a late one skips unfinished jobs)",
        restored.missingQueues());
    if (restored.scheduledEvents() > 0) {
      console()
          .printMessage(
              ("warning: %s delayed jobs are due at their original times in queues without their"
                   + " progress, even if they were cancelled or rescheduled. Repeat those changes")
                  .formatted(restored.scheduledEvents()));
    }
  }

  private static String describeLoss(RestoredBackup restored) {
    Long events = restored.lostEvents();
    Long jobs = restored.lostJobs();
    if (events == null || jobs == null) {
      return "warning: it is unknown how many later events and jobs are missing";
    }
    return events == 0 && jobs == 0
        ? "no events or jobs are missing"
        : "warning: up to %s %s and %s %s are missing"
            .formatted(events, events == 1 ? "event" : "events", jobs, jobs == 1 ? "job" : "jobs");
  }

  private void printNames(String message, List<String> names) {
    if (!names.isEmpty()) {
      console().printMessage(message + ": " + String.join(", ", names));
    }
  }
}
