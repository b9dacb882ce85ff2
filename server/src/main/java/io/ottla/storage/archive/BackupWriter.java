package io.ottla.storage.archive;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;

/**
 * Writes a backup. The heading comes first, then the batches of each partition in the heading's
 * order, and then their ids. The consumer groups and the manifest follow. Holds one file at a time.
 * Has one owner.
 */
public final class BackupWriter {
  /** The number of bytes of batches that a file should have; only a single batch may be larger. */
  public static final int FILE_BYTES = 1 << 20;

  private final OutputStream out;
  private final BackupHeader heading;
  private final long seconds;
  private final PartSums sums = new PartSums();
  private final ByteArrayOutputStream lines = new ByteArrayOutputStream();
  private int idFiles;
  private int groupFiles;
  private long groups;

  private BackupWriter(OutputStream out, BackupHeader heading) {
    this.out = out;
    this.heading = heading;
    this.seconds = Instant.parse(heading.createdAt()).getEpochSecond();
  }

  /** Begins a backup with its heading. */
  public static BackupWriter begin(OutputStream out, BackupHeader heading) throws IOException {
    BackupWriter writer = new BackupWriter(out, heading);
    writer.part(BackupFiles.HEADING, BackupJson.line(heading));
    out.flush(); // the reader sees what comes, even if the first events take long
    return writer;
  }

  /**
   * Writes the next batches of a partition.
   *
   * @param topic the topic's index in the heading
   * @param batches whole batches, at least one; their first offset is where the last ones ended
   */
  public void batches(int topic, int partition, ByteBuffer batches) throws IOException {
    byte[] bytes = new byte[batches.remaining()];
    batches.get(batches.position(), bytes);
    long baseOffset = batches.getLong(batches.position());
    String directory = BackupFiles.directory(heading, topic, partition);
    part(BackupFiles.batches(directory, baseOffset), bytes);
  }

  /** Writes the next piece of the ids that a partition remembers. */
  public void ids(int topic, int partition, byte[] ids) throws IOException {
    ByteBuffer file = ByteBuffer.allocate(2 * Integer.BYTES + ids.length);
    file.putInt(topic).putInt(partition).put(ids);
    part(BackupFiles.ids(++idFiles), file.array());
  }

  /** Writes the commits of a group. A group with many commits may be written in several pieces. */
  public void group(GroupCommits group) throws IOException {
    lines.writeBytes(BackupJson.line(group));
    groups++;
    if (lines.size() >= FILE_BYTES) {
      flushGroups();
    }
  }

  private void flushGroups() throws IOException {
    if (lines.size() > 0) {
      groupFiles++;
      part(BackupFiles.groups(groupFiles), lines.toByteArray());
      lines.reset();
    }
  }

  /**
   * Seals the backup, which is whole then.
   *
   * @param deletedTopics the names of topics whose batches may be missing
   */
  public void finish(List<String> deletedTopics) throws IOException {
    flushGroups();
    byte[] manifest = BackupJson.line(new BackupManifest(sums.end(), deletedTopics, groups));
    file(BackupFiles.MANIFEST, manifest);
    file(BackupFiles.SEAL, BackupFiles.seal(manifest));
    out.write(new byte[2 * TarHeader.BLOCK_BYTES]);
    out.flush();
  }

  /** Tells the reader why the backup ends here. It is not whole and never will be. */
  public void fail(String reason) throws IOException {
    file(BackupFiles.FAILURE, (reason + "\n").getBytes(StandardCharsets.UTF_8));
    out.flush();
  }

  private void part(String path, byte[] content) throws IOException {
    sums.add(path, content, content.length);
    file(path, content);
  }

  private void file(String path, byte[] content) throws IOException {
    if (content.length > BackupFiles.MAX_FILE_BYTES) {
      throw new IOException("a file is too large for a backup: path=" + path);
    }
    out.write(TarHeader.of(path, content.length, seconds));
    out.write(content);
    out.write(new byte[TarHeader.paddingBytes(content.length)]);
  }
}
