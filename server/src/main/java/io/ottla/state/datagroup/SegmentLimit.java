package io.ottla.state.datagroup;

import io.ottla.replication.api.Entry;
import io.ottla.state.limit.FairShare;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Function;

/**
 * Keeps the heap for the segments of a data group within {@link StateKind#SEGMENTS}, of which each
 * topic has a {@link FairShare}. Used by the apply thread, except that any thread may call {@link
 * #reportUsage}.
 *
 * <p>A topic that nears its share gets {@linkplain PartitionConfig#withLargestSegments the largest
 * segments}, whatever its settings. Once it has used its share, a batch that would close a segment
 * is rejected, unless it belongs to a committed transaction.
 *
 * <p>The first {@value #UNCOUNTED_SEGMENTS} closed segments of a partition are always allowed, and
 * so are those of the offsets topic, which compaction keeps short.
 *
 * <p>The usage is summed only when a segment is about to close. It depends only on replicated
 * state, so all replicas roll at the same offsets.
 */
final class SegmentLimit {
  /** As many as retention keeps, so that it never depends on other topics. */
  static final int UNCOUNTED_SEGMENTS = 5;

  private static final long UNCOUNTED_BYTES = (long) UNCOUNTED_SEGMENTS * Segment.HEAP_BYTES;

  private final Collection<PartitionReplica> partitions;
  private final DataGroupLimits limits;
  private final Function<PartitionId, CompactionHistory> compactions;

  /**
   * Creates the limit.
   *
   * @param partitions a live view of the group's partitions
   */
  SegmentLimit(
      Collection<PartitionReplica> partitions,
      DataGroupLimits limits,
      Function<PartitionId, CompactionHistory> compactions) {
    this.partitions = partitions;
    this.limits = limits;
    this.compactions = compactions;
  }

  /** Returns the reason for rejecting a batch, or empty if it may be appended. */
  Optional<LimitExceeded> check(PartitionReplica replica, ByteBuffer batch, Entry entry) {
    return replica.log().needsRoll(batch, entry.appendTimeMs(), largestSegments(replica))
        ? checkRoll(replica)
        : Optional.empty();
  }

  private Optional<LimitExceeded> checkRoll(PartitionReplica replica) {
    if (isExempt(replica)) {
      return Optional.empty();
    }
    Usage usage = usageOf(replica);
    String holder = replica.topicId().toString();
    return limits
        .get()
        .check(StateKind.SEGMENTS, holder, usage.heldBytes, usage.usedBytes, Segment.HEAP_BYTES);
  }

  /** Appends a batch, and returns its base offset. See {@link PartitionLog#append}. */
  long append(PartitionReplica replica, ByteBuffer batch, int leaderEpoch, Entry entry)
      throws IOException {
    PartitionLog log = replica.log();
    boolean postponesRoll =
        log.needsRoll(batch, entry.appendTimeMs(), log.config()) && isNearShare(replica);
    LogConfig config = postponesRoll ? largestSegments(replica) : log.config();
    return log.append(batch, leaderEpoch, entry.appendTimeMs(), config);
  }

  /**
   * Returns whether a command may roll the active segment. Near its share, a compacted partition
   * rolls only once its previous segment is clean, and so has been merged with those before it.
   */
  boolean allowsRoll(PartitionReplica replica) {
    return !isNearShare(replica) || (checkRoll(replica).isEmpty() && !awaitsCompaction(replica));
  }

  private boolean awaitsCompaction(PartitionReplica replica) {
    var id = new PartitionId(replica.topicId(), replica.partition());
    return replica.config().compacted()
        && compactions.apply(id).cleanOffset() < replica.log().activeSegmentBaseOffset();
  }

  /** A topic on its own is near its share at 7/9 of the limit, just after the alert has fired. */
  private boolean isNearShare(PartitionReplica replica) {
    if (isExempt(replica)) {
      return false;
    }
    Usage usage = usageOf(replica);
    long reducedLimit = limits.get().of(StateKind.SEGMENTS) / 8 * 7;
    return FairShare.available(usage.heldBytes, usage.usedBytes, reducedLimit) < Segment.HEAP_BYTES;
  }

  private static LogConfig largestSegments(PartitionReplica replica) {
    return replica.config().withLargestSegments().logConfig();
  }

  private static boolean isExempt(PartitionReplica replica) {
    return replica.log().historyBytes() < UNCOUNTED_BYTES
        || replica.topicName().equals(Names.CONSUMER_OFFSETS);
  }

  /** The usage of one topic, and that of all topics. */
  private record Usage(long heldBytes, long usedBytes) {}

  private Usage usageOf(PartitionReplica holder) {
    long heldBytes = 0;
    long usedBytes = 0;
    for (PartitionReplica replica : partitions) {
      long countedBytes = countedBytes(replica);
      usedBytes += countedBytes;
      heldBytes += replica.topicId().equals(holder.topicId()) ? countedBytes : 0;
    }
    return new Usage(heldBytes, usedBytes);
  }

  private static long countedBytes(PartitionReplica replica) {
    return Math.max(0, replica.log().historyBytes() - UNCOUNTED_BYTES);
  }

  /** Estimates the heap for the segments of a partition that {@link #reportUsage} omits. */
  static long uncountedBytes(PartitionReplica replica) {
    return Math.min(replica.log().historyBytes(), UNCOUNTED_BYTES);
  }

  void reportUsage(UsageReport report) {
    for (PartitionReplica replica : partitions) {
      report.add(StateKind.SEGMENTS, replica.topicId().toString(), countedBytes(replica));
    }
  }
}
