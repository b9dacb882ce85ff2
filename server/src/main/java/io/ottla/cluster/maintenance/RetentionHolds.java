package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.time.ClockReading;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.queue.PartitionJobs;
import io.ottla.state.queue.PartitionJobs.HeldDeadLetters;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.log.Retention;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The <em>holds</em> of one partition: the offsets at which retention must stop, because a queue
 * needs the event. Serves one check, on one thread.
 *
 * <ul>
 *   <li>An unfinished job holds its event for as long as it takes.
 *   <li>A dead letter does for one {@linkplain PartitionJobs#holdPeriodMs hold period} after it
 *       died.
 *   <li>A webhook does either only until one hold period after the event's append, or after the due
 *       time in its record. Its endpoint has no influence on those times.
 * </ul>
 *
 * <p>A redrive, a resend or a new queue can make an event a job after this check, so {@link
 * DataCommand.ExpireRecords} checks the unfinished jobs again.
 *
 * <p>The leader decides this, because only a record tells when a webhook's job was first due, and
 * apply cannot read it.
 */
final class RetentionHolds {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionHolds.class);

  /** Bounds the time for which a webhook's backlog delays the checks of other partitions. */
  private static final int MAX_READS = 1024;

  private static final int READ_BYTES = 1024 * 1024;

  private final ServingCluster cluster;
  private final GuardedClock clock;
  private final LeaderReplica leader;
  private final PartitionReplica replica;
  private final QueueKey key;
  private final long periodMs;
  private final HeldDeadLetters deadLetters;

  /** By source id, the lowest offset that a queue may need if it is not open yet. */
  private final Map<Long, Long> startOffsets = new HashMap<>();

  RetentionHolds(
      ServingCluster cluster, GuardedClock clock, LeaderReplica leader, PartitionReplica replica) {
    this.cluster = cluster;
    this.clock = clock;
    this.leader = leader;
    this.replica = replica;
    this.key = new QueueKey(replica.topicId(), replica.partition(), 0);
    this.periodMs = PartitionJobs.holdPeriodMs(replica.config().retentionMs());
    this.deadLetters =
        new HeldDeadLetters(cluster.featureLevel() >= FeatureLevel.V2_0, this::isRecent);
  }

  /**
   * Returns the lowest hold below an offset, or else that offset, and notes the bytes that each
   * queue holds. Of the webhooks, only those with the lowest hold are noted. May block to read the
   * log.
   *
   * @param queues the topic's queues and webhooks in the metadata
   */
  long limit(long endOffset, Topic topic, List<Queue> queues) {
    // This node's metadata may lack a queue that is open.
    leader.queues().partitionJobs().sourceIds(key).forEach(id -> startOffsets.put(id, endOffset));
    for (Queue queue : queues) {
      QueueSource source = queue.source(topic.name()).orElseThrow();
      QueueCommand.Open open = queue.openCommand(source, topic, replica.partition());
      startOffsets.put(source.id(), open.includesEarlierScheduled() ? 0 : open.offset());
    }

    List<SegmentSummary> segments = replica.segments();
    Map<Long, Long> heldBytes = new HashMap<>();
    List<Long> webhooks = new ArrayList<>();
    long queueHold = endOffset;
    for (long id : startOffsets.keySet()) {
      long hold = lowestJob(id, replica.startOffset(), endOffset);
      if (hold < endOffset
          && cluster.view().queueOfSource(id).flatMap(Queue::webhook).isPresent()) {
        webhooks.add(id);
      } else if (hold < endOffset) {
        heldBytes.put(id, sizeBytes(segments, hold, endOffset));
        queueHold = Math.min(queueHold, hold);
      }
    }
    long lowestHold = holdOfWebhooks(webhooks, segments, queueHold);
    for (long id : webhooks) {
      if (lowestHold < queueHold && lowestJob(id, lowestHold, queueHold) == lowestHold) {
        heldBytes.put(id, sizeBytes(segments, lowestHold, endOffset));
      }
    }
    leader.queues().partitionJobs().noteHeldBytes(key, heldBytes);
    return lowestHold;
  }

  private boolean isRecent(long guardedMs) {
    return clock.ageMs(guardedMs) <= periodMs;
  }

  /** Returns the lowest offset in {@code [first, end)} that a queue needs, or else {@code end}. */
  private long lowestJob(long sourceId, long first, long end) {
    return leader
        .queues()
        .partitionJobs()
        .lowestHeldOffset(key.withSource(sourceId), first, end, deadLetters)
        .orElseGet(() -> Math.min(end, Math.max(first, startOffsets.getOrDefault(sourceId, end))));
  }

  private long lowestJob(List<Long> sourceIds, long first, long end) {
    long lowest = end;
    for (long id : sourceIds) {
      lowest = lowestJob(id, first, lowest);
    }
    return lowest;
  }

  /**
   * Returns the lowest hold of some webhooks below an offset, or else that offset. Only its record
   * tells when an old event was due, so a job that has not been read yet holds too.
   */
  private long holdOfWebhooks(List<Long> webhooks, List<SegmentSummary> segments, long end) {
    long recentFrom =
        new Retention(periodMs, -1).newStartOffset(segments, end, clock::ageMs).orElse(0);
    long job = lowestJob(webhooks, replica.startOffset(), end);
    for (int reads = 0; reads < MAX_READS && job < Math.min(recentFrom, end); reads++) {
      try {
        long next = skipOverdue(webhooks, job, Math.min(recentFrom, end));
        if (next == job) {
          break;
        }
        job = lowestJob(webhooks, next, end);
      } catch (IOException e) {
        LOG.debug("cannot read a job of a webhook: partition={} offset={}", replica.id(), job, e);
        break;
      }
    }
    return job;
  }

  /**
   * Reads a part of {@code [first, end)}. Returns the offset of its first job that was due recently
   * or is not due yet, or else the end of that part.
   */
  private long skipOverdue(List<Long> webhooks, long first, long end) throws IOException {
    if (!(leader.reader().read(key.topicId(), key.partition(), first, READ_BYTES)
        instanceof PartitionRead.Batches read)) {
      return first;
    }
    ClockReading now = clock.now();
    long next = first;
    for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
      RecordScanner records = batch.isControl() ? null : batch.scanner();
      while (records != null && records.next() && records.offset() < end) {
        long dueMs = DueTime.of(records.recordHeaders());
        if (records.offset() >= next && dueMs > 0 && isRecent(now.toGuardedMs(dueMs))) {
          next = lowestJob(webhooks, records.offset(), end);
          if (next == records.offset()) {
            return next;
          }
        }
      }
      next = Math.max(next, batch.nextOffset());
    }
    return Math.min(next, end);
  }

  /** Returns the size of the segments that have any of the offsets {@code [first, end)}. */
  private static long sizeBytes(List<SegmentSummary> segments, long first, long end) {
    long sizeBytes = 0;
    for (SegmentSummary segment : segments.reversed()) {
      sizeBytes += segment.baseOffset() < end ? segment.sizeBytes() : 0;
      if (segment.baseOffset() <= first) {
        break;
      }
    }
    return sizeBytes;
  }
}
