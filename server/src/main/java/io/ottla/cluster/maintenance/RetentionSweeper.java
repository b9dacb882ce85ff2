package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.PartitionHolds;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.log.Retention;
import io.ottla.storage.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/**
 * Finds the records on each data group's leader that exceed the retention time or size, and has all
 * replicas trim them. Used by one thread at a time.
 *
 * <p>Only the leader decides, by the cluster's guarded clock, which no jump of the wall clock
 * affects. Every replica trims because the group's log says so. A start offset therefore never
 * decreases.
 */
public final class RetentionSweeper {
  private final ServingCluster cluster;
  private final GuardedClock clock;
  private final AtomicLong expiredRecords = new AtomicLong();
  private final PartitionHolds holds;

  RetentionSweeper(ServingCluster cluster, GuardedClock clock, PartitionHolds holds) {
    this.cluster = cluster;
    this.clock = clock;
    this.holds = holds;
  }

  /** The number of records that were removed because they exceeded their retention. */
  long expiredRecords() {
    return expiredRecords.get();
  }

  /** Checks every group that has a leader once. */
  public void sweep() {
    for (DataGroup group : cluster.dataGroups()) {
      group.ledHere().ifPresent(led -> sweep(group, led));
    }
  }

  /**
   * Trims the partitions of a group, except those that a backup still has to read. If disks are
   * full, these are trimmed too, and the backup fails.
   */
  private void sweep(DataGroup group, LeaderReplica led) {
    boolean needsSpace = group.shortage().isPresent();
    List<DataCommand> trims = new ArrayList<>();
    List<PartitionId> begun = new ArrayList<>();
    long records = 0;
    try {
      for (var partition : led.configs().entrySet()) {
        PartitionId id = partition.getKey();
        OptionalLong offset = newStartOffset(id, partition.getValue(), led.reader(), clock::ageMs);
        if (offset.isPresent()) {
          boolean mayRemove = holds.beginRemoval(id);
          if (mayRemove) {
            begun.add(id);
          }
          if (mayRemove || needsSpace) {
            trims.add(new DataCommand.TrimFront(id.topicId(), id.partition(), offset.getAsLong()));
            records += recordsBefore(offset.getAsLong(), id, led.reader());
          }
        }
      }
      if (!trims.isEmpty()) {
        CommandResult outcome = group.accumulator().submitAndAwait(trims);
        if (outcome.equals(CommandResult.DONE) || outcome.equals(CommandResult.NO_SUCH_PARTITION)) {
          expiredRecords.addAndGet(records);
        }
      }
    } finally {
      begun.forEach(holds::endRemoval);
    }
  }

  private static long recordsBefore(long offset, PartitionId id, PartitionReader reader) {
    return reader
        .range(id.topicId(), id.partition())
        .map(range -> Math.max(0, offset - range.startOffset()))
        .orElse(0L);
  }

  /**
   * Returns the new start offset of a partition if its oldest records exceed the retention time or
   * size. Returns empty if the partition is only compacted, since the newest record of a key then
   * stays, however old it is.
   *
   * @param ageMs returns the age, in milliseconds, of an append time
   */
  static OptionalLong newStartOffset(
      PartitionId id, PartitionConfig config, PartitionReader reader, LongUnaryOperator ageMs) {
    // The end comes first, so that a record that is appended after it stays.
    Optional<PartitionReader.Range> range = reader.range(id.topicId(), id.partition());
    List<SegmentSummary> segments = reader.segments(id.topicId(), id.partition());
    return config.retentionEnabled() && range.isPresent()
        ? new Retention(config.retentionMs(), config.retentionBytes())
            .newStartOffset(segments, range.get().endOffset(), ageMs)
        : OptionalLong.empty();
  }
}
