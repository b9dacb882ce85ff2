package io.ottla.state.datagroup;

import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.AbortedRange;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the aborted records that a trim removes before a queue has skipped them, so that they are
 * not counted as lost work. The leader does this before it proposes the trim, because apply must
 * not read the log. Stateless.
 *
 * <p>The result cannot become wrong: the outcome of a record below the last stable offset is final,
 * and apply counts only the offsets that a queue has not finished by then.
 */
public final class TrimPlanner {
  private static final Logger LOG = LoggerFactory.getLogger(TrimPlanner.class);

  /** Bounds the size of a command, and the time to apply it. */
  static final int MAX_RANGES = 256;

  /** Bounds the time to plan a command, which may be part of an RPC. */
  private static final int MAX_READS = 64;

  private static final int READ_BYTES = 256 * 1024;

  private TrimPlanner() {}

  /** Returns whether a queue may have aborted records left below an offset. Does no I/O. */
  public static boolean needsScan(LeaderReplica leader, PartitionId id, long targetOffset) {
    return leader
        .partition(id.topicId(), id.partition())
        .filter(replica -> firstOffsetToScan(leader, replica) < targetOffset)
        .isPresent();
  }

  private static long firstOffsetToScan(LeaderReplica leader, PartitionReplica replica) {
    long pendingOffset =
        leader.queues().partitionJobs().lowestPendingOffset(replica.topicId(), replica.partition());
    return replica
        .log()
        .transactions()
        .nextPossiblyAborted(Math.max(replica.startOffset(), pendingOffset));
  }

  /**
   * Returns the next command that advances the log start offset toward the target. If it stops
   * short of the target, the caller applies it and calls this method again. May block to read the
   * log. A read error does not prevent the trim: the remaining records then count as expired.
   */
  public static AdvanceLogStartOffset nextStep(
      LeaderReplica leader, PartitionId id, long targetOffset) {
    PartitionReplica replica = leader.partition(id.topicId(), id.partition()).orElse(null);
    List<AbortedRange> aborted = new ArrayList<>();
    long newStartOffset = targetOffset;
    if (replica != null) {
      try {
        newStartOffset =
            scan(replica.log(), firstOffsetToScan(leader, replica), targetOffset, aborted);
      } catch (IOException e) {
        LOG.warn(
            "cannot find aborted records before a trim: partition={} reason={}",
            replica.directoryName(),
            e.toString());
      }
    }
    return new AdvanceLogStartOffset(id.topicId(), id.partition(), newStartOffset, aborted);
  }

  /** Collects aborted ranges, and returns the offset below which they are complete. */
  private static long scan(
      PartitionLog log, long fromOffset, long targetOffset, List<AbortedRange> aborted)
      throws IOException {
    long endOffset = Math.min(targetOffset, log.lastStableOffset());
    long offset = fromOffset;
    for (int reads = 0; reads < MAX_READS && offset < endOffset; reads++) {
      if (log.reader().readCommitted(offset, READ_BYTES, ReadTarget.HEAP)
          instanceof ReadResult.Batches batches) {
        for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
          if (offset < endOffset && batch.recordCount() == 0) {
            if (aborted.size() == MAX_RANGES) {
              return offset;
            }
            addRange(aborted, offset, Math.min(batch.nextOffset(), endOffset));
          }
          offset = batch.nextOffset();
        }
      }
      // A concurrent trim may have passed the offset.
      offset = log.transactions().nextPossiblyAborted(Math.max(offset, log.startOffset()));
    }
    return fromOffset < offset && offset < endOffset ? offset : targetOffset;
  }

  private static void addRange(List<AbortedRange> ranges, long first, long end) {
    boolean isAdjacent = !ranges.isEmpty() && ranges.getLast().end() == first;
    ranges.add(new AbortedRange(isAdjacent ? ranges.removeLast().first() : first, end));
  }
}
