package io.ottla.storage.archive;

import io.ottla.storage.archive.BackupHeader.BackedUpRange;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Checks that the batches of a backup are those that its heading promises: partition after
 * partition, without gaps, from the start to the end. Has one owner.
 */
final class PartitionOrder {
  private final BackupHeader heading;
  private final SortedSet<String> incomplete = new TreeSet<>();
  private int topic;
  private int partition;

  /** The offset at which the next batch must begin; -1 before a partition's first batch. */
  private long nextOffset = -1;

  PartitionOrder(BackupHeader heading) {
    this.heading = heading;
  }

  /** Returns the index of the topic whose batches are read. */
  int topic() {
    return topic;
  }

  int partition() {
    return partition;
  }

  /**
   * Checks the next file of batches, and returns its content.
   *
   * @throws CorruptBatchException if a batch is damaged; the message says where in the file
   * @throws DamagedBackupException if the file does not come next
   */
  ByteBuffer take(String path, byte[] content)
      throws CorruptBatchException, DamagedBackupException {
    String directory = directoryOf(path);
    ByteBuffer bytes = ByteBuffer.wrap(content);
    BackedUpRange range = range();
    if (nextOffset < 0 && content.length >= BatchFormat.HEADER_BYTES) {
      // The first batch may begin before the first offset that can be read.
      nextOffset = Math.min(range.startOffset(), bytes.getLong(BatchFormat.BASE_OFFSET));
    }
    if (content.length == 0 || !path.equals(BackupFiles.batches(directory, nextOffset))) {
      throw new DamagedBackupException(
          "the events from offset %d on are missing".formatted(from()));
    }
    int at = 0;
    while (at < content.length) {
      RecordBatch batch = batch(bytes, at);
      if (batch.nextOffset() <= range.startOffset() || batch.nextOffset() > range.endOffset()) {
        throw new CorruptBatchException(
            "offsets %d to %d are outside of the partition"
                .formatted(batch.baseOffset(), batch.lastOffset()));
      }
      nextOffset = batch.nextOffset();
      at += batch.sizeBytes();
    }
    return bytes;
  }

  /** Goes on to the partition to which a file belongs, and returns the partition's directory. */
  private String directoryOf(String path) throws DamagedBackupException {
    while (topic < heading.topics().size()) {
      String directory = BackupFiles.directory(heading, topic, partition);
      if (path.startsWith(directory + "/")) {
        return directory;
      }
      endPartition();
    }
    throw new DamagedBackupException("the file does not belong here");
  }

  private RecordBatch batch(ByteBuffer bytes, int at) throws CorruptBatchException {
    try {
      int size = BatchFormat.sizeBytesAt(bytes, at);
      if (size == 0 || size > bytes.limit() - at) {
        throw new CorruptBatchException("the file ends inside of the batch");
      }
      RecordBatch batch = RecordBatch.wrap(bytes.slice(at, size));
      if (batch.baseOffset() != nextOffset) {
        throw new CorruptBatchException(
            "offset %d is expected, not %d".formatted(nextOffset, batch.baseOffset()));
      }
      batch.verifyChecksum();
      return batch;
    } catch (CorruptBatchException e) {
      throw new CorruptBatchException(
          "batch at offset %d, byte %d of the file: %s".formatted(nextOffset, at, e.getMessage()),
          e);
    }
  }

  /** Ends the last partitions, and returns the topics of which some batches did not come. */
  List<String> end() {
    while (topic < heading.topics().size()) {
      endPartition();
    }
    return List.copyOf(incomplete);
  }

  private void endPartition() {
    if (from() != range().endOffset()) {
      incomplete.add(heading.topics().get(topic).name());
    }
    partition++;
    nextOffset = -1;
    if (partition == heading.topics().get(topic).partitions().size()) {
      partition = 0;
      topic++;
    }
  }

  private BackedUpRange range() {
    return heading.topics().get(topic).partitions().get(partition);
  }

  /** Returns the offset of the first record that has not come yet. */
  private long from() {
    return nextOffset < 0 ? range().startOffset() : nextOffset;
  }
}
