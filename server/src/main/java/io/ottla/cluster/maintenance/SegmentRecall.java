package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.PartitionReplica;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Makes offloaded records local again on all replicas, because apply can erase and compact only
 * local segments. Stateless.
 */
final class SegmentRecall {
  private static final int STEP_BYTES = 2 << 20;

  private SegmentRecall() {}

  /**
   * Recalls the offloaded segments that overlap the offsets {@code [fromOffset, belowOffset)}.
   * Blocks while their batches are downloaded and replicated.
   *
   * @return false if a step was not applied, as after a leader change. A later call continues
   * @throws IOException if the bucket is unavailable, or the disks are full
   */
  static boolean recall(
      DataGroup group, PartitionReplica replica, long fromOffset, long belowOffset)
      throws IOException {
    while (true) {
      Optional<DataCommand.RecallBatches> step =
          replica.nextRecall(fromOffset, belowOffset, STEP_BYTES);
      if (step.isEmpty()) {
        return true;
      }
      Optional<String> diskFullReason = group.diskFullReason();
      if (diskFullReason.isPresent()) {
        throw new IOException(diskFullReason.get());
      }
      if (!group.accumulator().submitAndAwait(List.of(step.get())).equals(CommandResult.DONE)) {
        return false;
      }
    }
  }
}
