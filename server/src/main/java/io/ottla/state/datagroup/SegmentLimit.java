package io.ottla.state.datagroup;

import io.ottla.replication.api.Entry;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;

/**
 * Keeps the heap for the segments of a data group within {@link StateKind#SEGMENTS}. Used by the
 * apply thread, except that any thread may call {@link #reportUsage}.
 *
 * <p>Above {@value #LARGE_SEGMENTS_PERCENT}% of the limit, appends roll a segment only at the
 * largest size, whatever the topic's settings. Many small segments therefore cannot stop
 * publishing. At the limit, a batch that would begin a segment is rejected.
 *
 * <p>Neither rule applies to the offsets topic, which compaction keeps short. A partition without
 * closed segments is never rejected, and neither is a committed transaction.
 *
 * <p>The usage is summed only when a segment is about to begin. It depends only on replicated
 * state, so all replicas roll at the same offsets.
 */
final class SegmentLimit {
  /** The usage at which the alert for a nearly reached limit fires. */
  private static final int LARGE_SEGMENTS_PERCENT = 75;

  private static final LogConfig LARGEST_SEGMENTS =
      new LogConfig(
          TopicConfig.MAX_SEGMENT_BYTES, Long.MAX_VALUE, LogConfig.DEFAULT_INDEX_INTERVAL_BYTES);

  private final Collection<PartitionReplica> partitions;
  private final DataGroupLimits limits;

  /**
   * Creates the limit.
   *
   * @param partitions a live view of the group's partitions
   */
  SegmentLimit(Collection<PartitionReplica> partitions, DataGroupLimits limits) {
    this.partitions = partitions;
    this.limits = limits;
  }

  /** Returns the reason for rejecting a batch, or empty if it may be appended. */
  Optional<LimitExceeded> check(PartitionReplica replica, ByteBuffer batch, Entry entry) {
    PartitionLog log = replica.log();
    if (!log.hasClosedSegments()
        || !log.beginsSegment(batch, entry.appendTimeMs(), LARGEST_SEGMENTS)
        || isExempt(replica)) {
      return Optional.empty();
    }
    String holder = replica.topicName();
    return limits
        .get()
        .check(StateKind.SEGMENTS, holder, log.historyBytes(), usedBytes(), Segment.HEAP_BYTES);
  }

  /** Appends a batch, and returns its base offset. See {@link PartitionLog#append}. */
  long append(PartitionReplica replica, ByteBuffer batch, int leaderEpoch, Entry entry)
      throws IOException {
    PartitionLog log = replica.log();
    boolean postponesRoll =
        log.beginsSegment(batch, entry.appendTimeMs(), log.config())
            && !isExempt(replica)
            && usedBytes() > limits.get().of(StateKind.SEGMENTS) * LARGE_SEGMENTS_PERCENT / 100;
    return log.append(
        batch, leaderEpoch, entry.appendTimeMs(), postponesRoll ? LARGEST_SEGMENTS : log.config());
  }

  private static boolean isExempt(PartitionReplica replica) {
    return replica.topicName().equals(Names.CONSUMER_OFFSETS);
  }

  private long usedBytes() {
    long usedBytes = 0;
    for (PartitionReplica replica : partitions) {
      usedBytes += replica.log().historyBytes();
    }
    return usedBytes;
  }

  void reportUsage(UsageReport report) {
    for (PartitionReplica replica : partitions) {
      report.add(StateKind.SEGMENTS, replica.topicName(), replica.log().historyBytes());
    }
  }
}
