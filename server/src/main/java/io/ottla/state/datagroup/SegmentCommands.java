package io.ottla.state.datagroup;

import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.ErasePrefix;
import io.ottla.state.datagroup.DataCommand.OfSegments;
import io.ottla.state.datagroup.DataCommand.PrepareErasure;
import io.ottla.state.datagroup.DataCommand.RollSegment;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Applies the commands that roll, rewrite or move the segments of a partition. Stateless. */
final class SegmentCommands {
  /** The bytes that one {@link PrepareErasure} copies: about as many as a full entry appends. */
  private static final int ERASURE_STEP_BYTES = 4 << 20;

  private SegmentCommands() {}

  /**
   * Applies a command.
   *
   * <p>A corrupt batch that cannot be repaired can be neither skipped nor kept: the other replicas
   * rewrite the intact batch, so the logs would diverge. This replica is instead declared lost, and
   * is rebuilt from another replica's checkpoint that includes the rewrite. Such a replica exists,
   * because the leader read all of these batches before proposing the command.
   *
   * @param replica the command's partition, or null if it does not exist
   */
  static CommandResult apply(
      OfSegments command, @Nullable PartitionReplica replica, SegmentLimit limit)
      throws IOException {
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    PartitionLog log = replica.log();
    try {
      return switch (command) {
        case RollSegment roll -> {
          if (log.activeSegmentBaseOffset() == roll.baseOffset() && limit.allowsRoll(replica)) {
            log.rollIfNotEmpty();
          }
          yield CommandResult.DONE;
        }
        case PrepareErasure prepare -> {
          log.prefixEraser().prepare(prepare.offset(), ERASURE_STEP_BYTES);
          yield CommandResult.DONE;
        }
        case ErasePrefix erase ->
            resultOf(log.prefixEraser().erase(erase.offset(), erase.compression()));
        case DataCommand.OffloadSegment offload ->
            resultOf(
                !replica.config().compacted()
                    && log.tiering().offload(offload.baseOffset(), offload.object()));
        case DataCommand.RecallBatches recall -> resultOf(log.tiering().recall(recall.recall()));
        case Compact compact ->
            resultOf(replica.config().compacted() && log.compact(compact.compaction()));
      };
    } catch (CorruptBatchException e) {
      throw PartitionOpener.lostReplica(replica.metadata(), e.getMessage());
    }
  }

  private static CommandResult resultOf(boolean isRewritten) {
    return isRewritten ? CommandResult.DONE : CommandResult.NOT_COMPACTED;
  }
}
