package io.ottla.cli.backup;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.RestoredBackup;
import io.ottla.client.admin.TopicDescription;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.archive.BackupReader;
import io.ottla.storage.archive.DamagedBackupException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla restore}: uploads a backup to a running server. */
@Command(
    name = "restore",
    description = {
      "Restores topics from a backup into a running server.",
      "Event offsets and the committed offsets of groups are preserved. Existing data is not"
          + " modified."
    })
public final class RestoreCommand extends AdminCommand {
  @Parameters(paramLabel = "FILE", description = "The backup file, or - for standard input.")
  private String file;

  @Option(
      names = "--cluster",
      paramLabel = "CLUSTER",
      completionCandidates = Completions.Clusters.class,
      description =
          "The cluster to restore into, created if it does not exist. Default: the cluster named"
              + " in the backup.")
  private @Nullable String cluster;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description = "A topic to restore. Can be repeated. Default: all topics.")
  private List<String> topics = List.of();

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "A new name for the topic. Allowed only when restoring a single topic.")
  private @Nullable String newTopicName;

  @Option(
      names = "--commits",
      negatable = true,
      description =
          "Restore the committed offsets of consumer groups. Default: true, unless --as is"
              + " given.")
  private @Nullable Boolean restoreOffsets;

  @Option(
      names = "--replay-queues",
      description =
          "Deliver all restored events through the topics' existing queues and webhooks. By"
              + " default, they deliver only the restored events that are not due yet.")
  private boolean replayQueues;

  public RestoreCommand(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    RestoredBackup restored;
    try {
      if (!file.equals("-")) {
        failIfTopicExists(admin);
      }
      InputStream backup = BackupVerifyCommand.open(console(), file);
      restored =
          admin.restore(
              backup,
              cluster,
              topics,
              newTopicName,
              restoreOffsets == null ? newTopicName == null : restoreOffsets,
              replayQueues);
    } catch (IOException e) {
      throw CommandFailure.failed("cannot read " + file + ": " + e.getMessage());
    }
    console()
        .printMessage(
            "restored %d topics and the offsets of %d groups in cluster %s"
                .formatted(restored.topics().size(), restored.groups(), restored.cluster()));
    printNames(
        "these queues skip the restored events, except those that are not due yet",
        restored.continuedQueues());
    printNames(
        "these queues deliver all restored events, including cancelled jobs",
        restored.replayedQueues());
    printNames(
        "backups do not include queues or webhooks. Recreate these queues (an early start"
            + " time redelivers completed jobs, a late one skips unfinished jobs)",
        restored.missingQueues());
    if (restored.scheduledEvents() > 0) {
      console()
          .printMessage(
              ("warning: %s delayed jobs are due at their original times, even if they were"
                      + " cancelled or rescheduled. Pause their queues, and repeat those changes")
                  .formatted(restored.scheduledEvents()));
    }
    printNames("skipped topics that were deleted during the backup", restored.skippedTopics());
    if (json()) {
      console().printLine(restored.json());
    } else {
      restored.topics().forEach(topic -> console().printLine(topic));
    }
    return ExitCode.OK;
  }

  private void printNames(String message, List<String> names) {
    if (!names.isEmpty()) {
      console().printMessage(message + ": " + String.join(", ", names));
    }
  }

  /**
   * Fails before the upload if a target topic already exists. The server also rejects this, but its
   * error response cannot reach a client that is still sending a large file.
   */
  private void failIfTopicExists(OttlaAdmin admin) throws IOException {
    BackupHeader header;
    try (InputStream backup = BackupVerifyCommand.open(console(), file)) {
      header = BackupReader.readHeader(backup);
    } catch (DamagedBackupException e) {
      throw CommandFailure.failed(file + ": " + e.getMessage());
    }
    String targetCluster = cluster == null ? header.cluster().name() : cluster;
    if (admin.listClusters().stream()
        .noneMatch(candidate -> candidate.name().equals(targetCluster))) {
      return;
    }
    for (TopicDescription existing : admin.listTopics(targetCluster)) {
      for (BackupHeader.BackedUpTopic topic : header.topics()) {
        boolean selected = topics.isEmpty() || topics.contains(topic.name());
        if (selected
            && existing.name().equals(newTopicName == null ? topic.name() : newTopicName)) {
          throw CommandFailure.failed(
              ("cluster %s already has a topic named %s; use --as to restore under another name,"
                      + " or --cluster to choose another cluster")
                  .formatted(targetCluster, existing.name()));
        }
      }
    }
  }
}
