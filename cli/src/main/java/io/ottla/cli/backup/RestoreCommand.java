package io.ottla.cli.backup;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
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

/** {@code ./ottla restore}. */
@Command(
    name = "restore",
    description = {
      "Restores topics from a backup into a running server.",
      "Events keep their offsets, and groups their committed offsets. Nothing that exists is"
          + " changed."
    })
public final class RestoreCommand extends AdminCommand {
  @Parameters(paramLabel = "FILE", description = "The backup, or - for standard input.")
  private String file;

  @Option(
      names = "--cluster",
      paramLabel = "CLUSTER",
      completionCandidates = Names.Clusters.class,
      description =
          "The cluster to restore into; it is made if it is not there. Default: as saved.")
  private @Nullable String cluster;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description = "A topic to restore; repeat it for more. Default: all topics.")
  private List<String> topics = List.of();

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "Another name for the topic, if only one is restored.")
  private @Nullable String as;

  @Option(
      names = "--commits",
      negatable = true,
      description = "Restore the committed offsets of groups. Default: yes, but not with --as.")
  private @Nullable Boolean commits;

  /** A command that reads from and writes to that console. */
  public RestoreCommand(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    RestoredBackup restored;
    try {
      if (!file.equals("-")) {
        refuseExisting(admin);
      }
      InputStream backup = BackupVerify.open(console(), file);
      restored = admin.restore(backup, cluster, topics, as, commits == null ? as == null : commits);
    } catch (IOException e) {
      throw CommandFailure.failed(file + " cannot be read: " + e.getMessage());
    }
    console()
        .say(
            "restored %d topics and the offsets of %d groups in cluster %s"
                .formatted(restored.topics().size(), restored.groups(), restored.cluster()));
    if (!restored.missingQueues().isEmpty()) {
      console()
          .say(
              "a backup holds no queues or webhooks. Create these again, from a time that repeats"
                  + " no finished work: "
                  + String.join(", ", restored.missingQueues()));
    }
    if (!restored.leftOut().isEmpty()) {
      console()
          .say(
              "left out, since they were deleted while the backup was made: "
                  + String.join(", ", restored.leftOut()));
    }
    if (json()) {
      console().line(restored.json());
    } else {
      restored.topics().forEach(topic -> console().line(topic));
    }
    return ExitCode.OK;
  }

  /**
   * Fails if a topic exists already. The server refuses that as well, but a refusal cannot reach a
   * client that is still sending a large file.
   */
  private void refuseExisting(OttlaAdmin admin) throws IOException {
    BackupHeader heading;
    try (InputStream backup = BackupVerify.open(console(), file)) {
      heading = BackupReader.readHeader(backup);
    } catch (DamagedBackupException e) {
      throw CommandFailure.failed(file + ": " + e.getMessage());
    }
    String wanted = cluster == null ? heading.cluster().name() : cluster;
    if (admin.listClusters().stream().noneMatch(one -> one.name().equals(wanted))) {
      return;
    }
    for (TopicDescription existing : admin.listTopics(wanted)) {
      for (BackupHeader.BackedUpTopic topic : heading.topics()) {
        boolean isChosen = topics.isEmpty() || topics.contains(topic.name());
        if (isChosen && existing.name().equals(as == null ? topic.name() : as)) {
          throw CommandFailure.failed(
              "cluster %s has a topic %s already; --as gives another name, --cluster another cluster"
                  .formatted(wanted, existing.name()));
        }
      }
    }
  }
}
