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
import java.util.UUID;

/**
 * Has all replicas rewrite segments for an erasure, in steps that let other entries pass. A
 * partition has one unfinished copy, so one thread must make all calls. Stateless.
 */
final class SegmentRewrite {
  private SegmentRewrite() {}

  /**
   * Prepares a command, and then submits it. Blocks while the steps are replicated.
   *
   * @return false if it was not applied, because the leader or the segments have changed
   * @throws CorruptBatchException if the leader could not copy the segments
   * @throws IOException if the disks are full
   */
  static boolean run(DataGroup group, PartitionReplica replica, DataCommand.EraseRecords command)
      throws IOException {
    UUID topicId = replica.topicId();
    int partition = replica.partition();
    SegmentErasure erasure = command.erasure();
    if (!submit(group, new DataCommand.PrepareErasure(topicId, partition, erasure))) {
      return false;
    }
    while (replica.isCopying(erasure)
        && isLeading(group, replica)
        && submit(group, new DataCommand.ContinueErasure(topicId, partition))) {
      if (replica.isPrepared(erasure)) {
        return submit(group, command);
      }
      Optional<String> failure = replica.takeErasureFailure();
      if (failure.isPresent()) {
        throw new CorruptBatchException(failure.get());
      }
      cancelIfDiskIsFull(group, replica);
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
