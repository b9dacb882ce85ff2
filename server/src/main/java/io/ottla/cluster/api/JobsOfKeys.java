package io.ottla.cluster.api;

import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.CancelErased;
import io.ottla.state.queue.JobCount;
import io.ottla.state.queue.QueueErasures;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.KeyDigests;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One step of a search for the jobs of some keys in a partition; see {@link
 * LeaderQuery.FindJobsOfKeys}. Immutable.
 *
 * @param offsets at most {@link CancelErased#MAX_OFFSETS} ascending offsets of events with the keys
 * @param bySource the number of jobs at those offsets, for each queue that has any
 * @param nextOffset where the search continues
 */
public record JobsOfKeys(List<Long> offsets, Map<Long, JobCount> bySource, long nextOffset) {
  private static final int READ_BYTES = 1024 * 1024;

  /** Far below the timeout of a query. */
  private static final Duration MAX_DURATION = Duration.ofMillis(500);

  static JobsOfKeys find(
      LeaderReplica leader, PartitionId id, KeyDigests keys, long fromOffset, long endOffset)
      throws IOException {
    var partitionKey = new QueueKey(id.topicId(), id.partition(), 0);
    QueueErasures queues = leader.queues().erasures();
    var search = new Search(leader.uncommittedReader(), id, keys, endOffset);
    long deadlineNanos = System.nanoTime() + MAX_DURATION.toNanos();
    long offset = queues.nextJobOffset(partitionKey, fromOffset);
    while (offset < endOffset && !search.isFull() && System.nanoTime() - deadlineNanos < 0) {
      offset = queues.nextJobOffset(partitionKey, search.read(offset));
    }
    long[] matches = search.matches.stream().mapToLong(Long::longValue).toArray();
    return new JobsOfKeys(search.matches, queues.countJobs(partitionKey, matches), offset);
  }

  /** Reads events, including those of open transactions. Not thread-safe. */
  private static final class Search {
    final List<Long> matches = new ArrayList<>();
    private final PartitionReader reader;
    private final PartitionId id;
    private final KeyDigests keys;
    private final long endOffset;
    private long nextOffset;

    Search(PartitionReader reader, PartitionId id, KeyDigests keys, long endOffset) {
      this.reader = reader;
      this.id = id;
      this.keys = keys;
      this.endOffset = endOffset;
    }

    boolean isFull() {
      return matches.size() == CancelErased.MAX_OFFSETS;
    }

    /**
     * Examines at least one offset, and returns the next. A corrupt event is passed over, since its
     * key is unknown and no worker can get it.
     */
    long read(long offset) throws IOException {
      nextOffset = offset;
      try {
        switch (reader.read(id.topicId(), id.partition(), offset, READ_BYTES)) {
          case PartitionRead.Batches(ByteBuffer bytes, _) when bytes.hasRemaining() ->
              examineAll(bytes);
          case PartitionRead.OutOfRange(var offsets) when offset < offsets.logStartOffset() ->
              nextOffset = offsets.logStartOffset();
          default -> throw new IOException("the leader does not have offset " + offset);
        }
      } catch (CorruptBatchException e) {
        return reader
            .corruptRangeAt(id.topicId(), id.partition(), nextOffset)
            .map(PartitionReader.CorruptOffsets::endOffset)
            .orElse(nextOffset + 1);
      }
      return nextOffset;
    }

    private void examineAll(ByteBuffer batches) throws CorruptBatchException {
      for (RecordBatch batch : RecordBatches.iterate(batches)) {
        RecordScanner records = batch.isControl() ? null : batch.scanner();
        while (records != null && records.next()) {
          if (isFull() || records.offset() >= endOffset) {
            nextOffset = records.offset();
            return;
          }
          if (records.offset() >= nextOffset) {
            nextOffset = records.offset() + 1;
            if (records.hasKey() && keys.matches(keyOf(records))) {
              matches.add(records.offset());
            }
          }
        }
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
    }

    private static ByteBuffer keyOf(RecordScanner record) {
      return ByteBuffer.wrap(
          record.array(), record.keyStart(), record.keyEnd() - record.keyStart());
    }
  }
}
