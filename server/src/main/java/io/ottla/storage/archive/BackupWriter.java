package io.ottla.storage.archive;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;

/**
 * Writes a backup as a tar archive. The header comes first, followed by the batches of each
 * partition in header order, the event ids, the consumer groups and the manifest. Buffers one file
 * at a time. Not thread-safe.
 */
public final class BackupWriter {
  /**
   * The target size of a file. A batch file should exceed it only if it contains a single batch.
   */
  public static final int TARGET_FILE_BYTES = 1 << 20;

  private final OutputStream out;
  private final BackupHeader header;
  private final long mtimeSeconds;
  private final PartDigests digests = new PartDigests();
  private final ByteArrayOutputStream groupBuffer = new ByteArrayOutputStream();
  private int idFileCount;
  private int groupFileCount;
  private long groupCount;

  private BackupWriter(OutputStream out, BackupHeader header) {
    this.out = out;
    this.header = header;
    this.mtimeSeconds = Instant.parse(header.createdAt()).getEpochSecond();
  }

  /** Starts a backup by writing and flushing its header. */
  public static BackupWriter begin(OutputStream out, BackupHeader header) throws IOException {
    BackupWriter writer = new BackupWriter(out, header);
    writer.writeDigestedFile(BackupFiles.HEADER, BackupJson.writeLine(header));
    out.flush(); // Deliver the header now, because reading the first events may be slow.
    return writer;
  }

  /**
   * Writes the next batches of a partition as one file.
   *
   * @param topicIndex the index of the topic in the header
   * @param batches one or more complete batches, contiguous with those already written
   */
  public void writeBatches(int topicIndex, int partition, ByteBuffer batches) throws IOException {
    byte[] bytes = new byte[batches.remaining()];
    batches.get(batches.position(), bytes);
    long baseOffset = batches.getLong(batches.position());
    String directory = BackupFiles.partitionDirectory(header, topicIndex, partition);
    writeDigestedFile(BackupFiles.batchFile(directory, baseOffset), bytes);
  }

  /** Writes the next chunk of the event ids in a partition's deduplication window. */
  public void writeIds(int topicIndex, int partition, byte[] ids) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(2 * Integer.BYTES + ids.length);
    content.putInt(topicIndex).putInt(partition).put(ids);
    writeDigestedFile(BackupFiles.idFile(++idFileCount), content.array());
  }

  /**
   * Writes committed offsets of a consumer group. A large group may be split across several calls.
   */
  public void writeGroup(GroupCommits commits) throws IOException {
    groupBuffer.writeBytes(BackupJson.writeLine(commits));
    groupCount++;
    if (groupBuffer.size() >= TARGET_FILE_BYTES) {
      flushGroups();
    }
  }

  private void flushGroups() throws IOException {
    if (groupBuffer.size() > 0) {
      groupFileCount++;
      writeDigestedFile(BackupFiles.groupFile(groupFileCount), groupBuffer.toByteArray());
      groupBuffer.reset();
    }
  }

  /**
   * Completes the backup by writing the manifest, its checksum and the end-of-archive marker.
   * Flushes the stream, but does not close it.
   *
   * @param deletedTopics the topics deleted during the backup, whose batches may be missing
   */
  public void finish(List<String> deletedTopics) throws IOException {
    flushGroups();
    byte[] manifest =
        BackupJson.writeLine(new BackupManifest(digests.finishPart(), deletedTopics, groupCount));
    writeFile(BackupFiles.MANIFEST, manifest);
    writeFile(BackupFiles.MANIFEST_CHECKSUM, BackupFiles.checksumFileContent(manifest));
    out.write(new byte[2 * TarHeader.BLOCK_BYTES]);
    out.flush();
  }

  /**
   * Aborts the backup by writing a failure file. A reader rejects the archive and reports the
   * reason.
   */
  public void abort(String reason) throws IOException {
    writeFile(BackupFiles.FAILURE, (reason + "\n").getBytes(StandardCharsets.UTF_8));
    out.flush();
  }

  private void writeDigestedFile(String path, byte[] content) throws IOException {
    digests.add(path, content, content.length);
    writeFile(path, content);
  }

  private void writeFile(String path, byte[] content) throws IOException {
    if (content.length > BackupFiles.MAX_FILE_BYTES) {
      throw new IOException("backup file exceeds the maximum size: path=" + path);
    }
    out.write(TarHeader.encode(path, content.length, mtimeSeconds));
    out.write(content);
    out.write(new byte[TarHeader.paddingBytes(content.length)]);
  }
}
