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
 * Verifies that the batches of a backup match its header: partitions appear in order, and each
 * covers its offset range without gaps. Not thread-safe.
 */
final class BatchSequenceVerifier {
  private final BackupHeader header;
  private final SortedSet<String> incompleteTopics = new TreeSet<>();
  private int topicIndex;
  private int partition;

  /** The expected base offset of the next batch, or -1 before the first batch of a partition. */
  private long nextOffset = -1;

  BatchSequenceVerifier(BackupHeader header) {
    this.header = header;
  }

  /** Returns the index of the current topic in the header. */
  int topicIndex() {
    return topicIndex;
  }

  int partition() {
    return partition;
  }

  /**
   * Verifies the next batch file and returns its content.
   *
   * @throws CorruptBatchException if a batch is corrupt; the message gives its location in the file
   * @throws DamagedBackupException if the file is out of order
   */
  ByteBuffer verifyFile(String path, byte[] content)
      throws CorruptBatchException, DamagedBackupException {
    String directory = advanceToPartition(path);
    ByteBuffer bytes = ByteBuffer.wrap(content);
    BackedUpRange range = currentRange();
    if (nextOffset < 0 && content.length >= BatchFormat.HEADER_BYTES) {
      // The first batch may begin below the log start offset.
      nextOffset = Math.min(range.startOffset(), bytes.getLong(BatchFormat.BASE_OFFSET));
    }
    if (content.length == 0 || !path.equals(BackupFiles.batchFile(directory, nextOffset))) {
      throw new DamagedBackupException(
          "events are missing, starting at offset %d".formatted(firstUnreadOffset()));
    }
    int position = 0;
    while (position < content.length) {
      RecordBatch batch = verifyBatch(bytes, position);
      if (batch.nextOffset() <= range.startOffset() || batch.nextOffset() > range.endOffset()) {
        throw new CorruptBatchException(
            "offsets %d to %d are outside the partition's range"
                .formatted(batch.baseOffset(), batch.lastOffset()));
      }
      nextOffset = batch.nextOffset();
      position += batch.sizeBytes();
    }
    return bytes;
  }

  /** Advances to the partition that a file belongs to, and returns that partition's directory. */
  private String advanceToPartition(String path) throws DamagedBackupException {
    while (topicIndex < header.topics().size()) {
      String directory = BackupFiles.partitionDirectory(header, topicIndex, partition);
      if (path.startsWith(directory + "/")) {
        return directory;
      }
      finishPartition();
    }
    throw new DamagedBackupException("unexpected file");
  }

  private RecordBatch verifyBatch(ByteBuffer bytes, int position) throws CorruptBatchException {
    try {
      int size = BatchFormat.sizeBytesAt(bytes, position);
      if (size == 0 || size > bytes.limit() - position) {
        throw new CorruptBatchException("the batch is truncated");
      }
      RecordBatch batch = RecordBatch.wrap(bytes.slice(position, size));
      if (batch.baseOffset() != nextOffset) {
        throw new CorruptBatchException(
            "expected base offset %d, but found %d".formatted(nextOffset, batch.baseOffset()));
      }
      batch.verifyChecksum();
      return batch;
    } catch (CorruptBatchException e) {
      throw new CorruptBatchException(
          "batch at offset %d, byte %d of the file: %s"
              .formatted(nextOffset, position, e.getMessage()),
          e);
    }
  }

  /** Finishes the remaining partitions and returns the names of the topics with missing batches. */
  List<String> finish() {
    while (topicIndex < header.topics().size()) {
      finishPartition();
    }
    return List.copyOf(incompleteTopics);
  }

  private void finishPartition() {
    if (firstUnreadOffset() != currentRange().endOffset()) {
      incompleteTopics.add(header.topics().get(topicIndex).name());
    }
    partition++;
    nextOffset = -1;
    if (partition == header.topics().get(topicIndex).partitions().size()) {
      partition = 0;
      topicIndex++;
    }
  }

  private BackedUpRange currentRange() {
    return header.topics().get(topicIndex).partitions().get(partition);
  }

  /** Returns the first offset of the current partition that has not been read yet. */
  private long firstUnreadOffset() {
    return nextOffset < 0 ? currentRange().startOffset() : nextOffset;
  }
}
