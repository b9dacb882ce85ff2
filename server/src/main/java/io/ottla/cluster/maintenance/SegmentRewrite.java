package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Has all replicas rewrite segments for an erasure or a large compaction, in steps that let other
 * entries pass. Thread-safe.
 */
final class SegmentRewrite {
  /** A partition has one unfinished copy, so concurrent rewrites would discard each other's. */
  private static final Set<PartitionReplica> RUNNING = ConcurrentHashMap.newKeySet();

  private SegmentRewrite() {}

  /**
   * Prepares a command, and then submits it. Blocks while the steps are replicated.
   *
   * @param needsSpace whether to cancel the rewrite if the disks are full
   * @return false if it was not applied, because the leader or the segments have changed, or the
   *     partition is being rewritten
   * @throws CorruptBatchException if the leader could not copy the segments
   * @throws IOException if the rewrite was cancelled
   */
  static boolean run(
      DataGroup group,
      PartitionReplica replica,
      DataCommand.EraseRecords command,
      boolean needsSpace)
      throws IOException {
    if (!RUNNING.add(replica)) {
      return false;
    }
    try {
      return prepare(group, replica, command.erasure(), needsSpace) && submit(group, command);
    } finally {
      RUNNING.remove(replica);
    }
  }

  private static boolean prepare(
      DataGroup group, PartitionReplica replica, SegmentErasure erasure, boolean needsSpace)
      throws IOException {
    UUID topicId = replica.topicId();
    int partition = replica.partition();
    if (!submit(group, new DataCommand.PrepareErasure(topicId, partition, erasure))) {
      return false;
    }
    while (replica.isCopying(erasure)
        && isLeading(group, replica)
        && submit(group, new DataCommand.ContinueErasure(topicId, partition))) {
      if (replica.isPrepared(erasure)) {
        return true;
      }
      Optional<String> failure = replica.takeErasureFailure();
      if (failure.isPresent()) {
        throw new CorruptBatchException(failure.get());
      }
      if (needsSpace) {
        cancelIfDiskIsFull(group, replica);
      }
    }
    return false;
  }

  /** An unfinished copy must not hold on to the space that appends are waiting for. */
  static void cancelIfDiskIsFull(DataGroup group, PartitionReplica replica) throws IOException {
    Optional<String> reason = group.diskFullReason();
    if (reason.isPresent()) {
      if (replica.hasErasureCopy()) {
        // If this fails, the next attempt finds the copy.
        var _ =
            submit(
                group,
                new DataCommand.PrepareErasure(
                    replica.topicId(), replica.partition(), SegmentErasure.NONE));
      }
      throw new IOException(reason.get());
    }
  }

  private static boolean isLeading(DataGroup group, PartitionReplica replica) {
    return group
        .localLeader()
        .flatMap(leader -> leader.partition(replica.topicId(), replica.partition()))
        .equals(Optional.of(replica));
  }

  /** Replicates a command. Returns whether it succeeded. */
  static boolean submit(DataGroup group, DataCommand command) {
    return group.accumulator().submitAndAwait(List.of(command)).equals(CommandResult.DONE);
  }
}
