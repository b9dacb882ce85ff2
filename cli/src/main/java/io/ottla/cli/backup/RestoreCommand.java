package io.ottla.cli.backup;

import io.ottla.cli.backup.ProgressReporter.Step;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.Settings;
import io.ottla.storage.bucket.BucketUrl;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla restore}: has a running server restore a cluster or topics. */
@Command(
    name = "restore",
    description = {
      "Restores a cluster, or some of its topics, from a backup.",
      "Existing clusters and topics are never replaced. The server continues if this command is"
          + " interrupted.",
      "Stability: experimental."
    })
public final class RestoreCommand extends BackupSubcommand {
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
          "Test the restore: the cluster never writes to the bucket, and its webhooks are paused.")
  private @Nullable Boolean isDrill;

  @Option(
      names = "--accept-loss",
      description = "Leave out the events of segments that are missing or corrupt, and list them.")
  private @Nullable Boolean acceptsLoss;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description =
          "Restore only this topic, into a running cluster. This undoes its deletion. Can be"
              + " repeated.")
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

  @Override
  protected void run(Backups backups) {
    if (cluster != null && cluster.contains("/")) {
      throw CommandFailure.usage(
          "expected a cluster name; use --from for the location of a backup");
    }
    RestoredBackup restored;
    try (var _ = ProgressReporter.start(console(), () -> currentStep(backups))) {
      restored = backups.restore(options());
    }
    if (topics == null && targetCluster == null && newTopicName == null) {
      console()
          .printMessage(
              "restored cluster %s as of %s".formatted(restored.cluster(), restored.time()));
      if (from == null && !Boolean.TRUE.equals(isDrill)) {
        String name = cluster == null ? restored.cluster() : cluster;
        BackupCommands.reportEarlierHolders(backups, name, console()::printMessage);
      }
    } else {
      reportTopics(restored);
    }
    restored
        .lost()
        .forEach(range -> console().printMessage("lost " + BackupCommands.describe(range)));
    if (Boolean.TRUE.equals(isDrill)) {
      console()
          .printMessage(
              "this is a drill: the cluster is not backed up, and its webhooks are paused");
    }
    print(restored.json(), () -> restored.topics().forEach(console()::printLine));
  }

  private Settings options() {
    return Settings.NONE
        .with("cluster", cluster)
        .with("from", from == null ? null : from.toString())
        .with("at", at == null ? null : at.toString())
        .with("take_over", takesOver)
        .with("drill", isDrill)
        .with("accept_loss", acceptsLoss)
        .with("topics", topics)
        .with("into", targetCluster)
        .with("as", newTopicName)
        .with("commits", restoreOffsets)
        .with("queues", replayQueues ? "replay" : null);
  }

  private static Step currentStep(Backups backups) {
    try {
      RestoreStatus status = backups.restoreStatus();
      return status.state().equals("running")
          ? new Step(status.phase(), status.doneBytes(), status.totalBytes())
          : new Step("restoring");
    } catch (OttlaException e) {
      return new Step("waiting for the server");
    }
  }

  private void reportTopics(RestoredBackup restored) {
    console()
        .printMessage(
            "restored %s %s and the offsets of %s %s in cluster %s, as of %s"
                .formatted(
                    restored.topics().size(),
                    restored.topics().size() == 1 ? "topic" : "topics",
                    restored.groups(),
                    restored.groups() == 1 ? "group" : "groups",
                    restored.cluster(),
                    restored.time()));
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

  private void printNames(String message, List<String> names) {
    if (!names.isEmpty()) {
      console().printMessage(message + ": " + String.join(", ", names));
    }
  }
}
