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

/** The content of a backup in a few words, for people. Filled while the backup is checked. */
final class Summary implements BackupVisitor {
  private @Nullable BackupHeader heading;
  private long bytes;
  private long groups;
  private int deletedTopics;

  private Summary() {}

  /**
   * Reads a backup to its end and checks it.
   *
   * @throws CommandFailure if the backup is damaged, or does not arrive whole
   */
  static Summary of(InputStream backup) throws IOException {
    Summary summary = new Summary();
    try {
      BackupManifest manifest = BackupReader.read(backup, summary);
      summary.deletedTopics = manifest.deletedTopics().size();
      return summary;
    } catch (DamagedBackupException e) {
      throw CommandFailure.failed(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void onHeader(BackupHeader read) {
    heading = read;
  }

  @Override
  public void onBatches(int topic, int partition, ByteBuffer batches) {
    bytes += batches.remaining();
  }

  @Override
  public void onGroup(GroupCommits group) {
    groups++;
  }

  private BackupHeader heading() {
    BackupHeader known = heading;
    if (known == null) {
      throw new IllegalStateException("nothing was read");
    }
    return known;
  }

  /** Returns the name of a file for this backup. */
  String fileName() {
    return "%s-%s.tar"
        .formatted(heading().cluster().name(), heading().createdAt().replaceAll("[-:]", ""));
  }

  /** Returns a line for people. */
  String text() {
    int partitions = heading().topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    String text =
        String.format(
            Locale.ROOT,
            "cluster %s at %s: %d topics, %d partitions, %,d bytes of events, %d groups",
            heading().cluster().name(),
            heading().createdAt(),
            heading().topics().size(),
            partitions,
            bytes,
            groups);
    return deletedTopics == 0 ? text : text + ", " + deletedTopics + " topics deleted meanwhile";
  }

  /** Returns a JSON object with the same facts. */
  String json() {
    return String.format(
        Locale.ROOT,
        "{\"cluster\":\"%s\",\"created_at\":\"%s\",\"topics\":%d,\"bytes\":%d,\"groups\":%d}",
        heading().cluster().name(),
        heading().createdAt(),
        heading().topics().size() - deletedTopics,
        bytes,
        groups);
  }
}
