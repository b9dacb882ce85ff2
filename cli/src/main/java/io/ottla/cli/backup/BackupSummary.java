package io.ottla.cli.backup;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.archive.BackupManifest;
import io.ottla.storage.archive.BackupReader;
import io.ottla.storage.archive.BackupVisitor;
import io.ottla.storage.archive.DamagedBackupException;
import io.ottla.storage.archive.GroupCommits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Collects statistics about a backup while it is verified, for display to the user. */
final class BackupSummary implements BackupVisitor {
  private @Nullable BackupHeader header;
  private long batchBytes;
  private long groupCount;
  private @Nullable String lastGroup;
  private int deletedTopicCount;

  private BackupSummary() {}

  /**
   * Reads and verifies an entire backup, and returns its summary.
   *
   * @throws CommandFailure if the backup is corrupt or incomplete
   */
  static BackupSummary readAndVerify(InputStream backup) throws IOException {
    BackupSummary summary = new BackupSummary();
    try {
      BackupManifest manifest = BackupReader.read(backup, summary);
      summary.deletedTopicCount = manifest.deletedTopics().size();
      return summary;
    } catch (DamagedBackupException e) {
      throw CommandFailure.failed(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void onHeader(BackupHeader backupHeader) {
    header = backupHeader;
  }

  @Override
  public void onBatches(int topicIndex, int partition, ByteBuffer batches) {
    batchBytes += batches.remaining();
  }

  @Override
  public void onGroup(GroupCommits commits) {
    // A large group spans several consecutive records.
    if (!commits.group().equals(lastGroup)) {
      lastGroup = commits.group();
      groupCount++;
    }
  }

  private BackupHeader header() {
    BackupHeader current = header;
    if (current == null) {
      throw new IllegalStateException("the backup header has not been read");
    }
    return current;
  }

  /** Returns the default file name, derived from the cluster name and the creation time. */
  String fileName() {
    return "%s-%s.tar"
        .formatted(header().cluster().name(), header().createdAt().replaceAll("[-:]", ""));
  }

  /** Formats the summary as one human-readable line. */
  String toText() {
    int partitionCount =
        header().topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    String text =
        String.format(
            Locale.ROOT,
            "cluster %s at %s: %d topics, %d partitions, %,d bytes of events, %d groups",
            header().cluster().name(),
            header().createdAt(),
            header().topics().size(),
            partitionCount,
            batchBytes,
            groupCount);
    return deletedTopicCount == 0
        ? text
        : text + ", " + deletedTopicCount + " topics deleted during the backup";
  }

  /** Formats the summary as a JSON object. */
  String toJson() {
    return String.format(
        Locale.ROOT,
        "{\"cluster\":\"%s\",\"created_at\":\"%s\",\"topics\":%d,\"bytes\":%d,\"groups\":%d}",
        header().cluster().name(),
        header().createdAt(),
        header().topics().size() - deletedTopicCount,
        batchBytes,
        groupCount);
  }
}
