package io.ottla.state.datagroup;

import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.ContinueErasure;
import io.ottla.state.datagroup.DataCommand.EraseRecords;
import io.ottla.state.datagroup.DataCommand.OfSegments;
import io.ottla.state.datagroup.DataCommand.PrepareErasure;
import io.ottla.state.datagroup.DataCommand.RollSegment;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands that roll, rewrite or move the segments of a partition. Apply thread only.
 */
final class SegmentCommands {
  /** The bytes that one {@link ContinueErasure} copies: about as many as a full entry appends. */
  private static final int ERASURE_STEP_BYTES = 4 << 20;

  /** The number of erased offsets that the components are told of at once. */
  private static final int OFFSETS_PER_CALL = 1 << 16;

  private final DataGroupStateMachine stateMachine;
  private final SegmentLimit limit;

  SegmentCommands(DataGroupStateMachine stateMachine, SegmentLimit limit) {
    this.stateMachine = stateMachine;
    this.limit = limit;
  }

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
  CommandResult apply(OfSegments command, @Nullable PartitionReplica replica) throws IOException {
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
          log.eraser().start(prepare.erasure());
          yield CommandResult.DONE;
        }
        case ContinueErasure _ -> {
          log.eraser().advance(ERASURE_STEP_BYTES);
          yield CommandResult.DONE;
        }
        case EraseRecords erase -> resultOf(erase(erase, replica));
        case DataCommand.AdvanceErasures advance -> {
          stateMachine.erasures().advance(replica.metadata().id(), advance.progress(), false);
          yield CommandResult.DONE;
        }
        case DataCommand.OffloadSegment offload ->
            resultOf(
                !replica.config().compacted()
                    && log.tiering()
                        .offload(offload.baseOffset(), offload.rewrites(), offload.object()));
        case DataCommand.RecallBatches recall -> resultOf(log.tiering().recall(recall.recall()));
        case Compact compact ->
            resultOf(replica.config().compacted() && log.compact(compact.compaction()));
      };
    } catch (CorruptBatchException e) {
      throw PartitionOpener.lostReplica(replica.metadata(), e.getMessage());
    }
  }

  private boolean erase(EraseRecords command, PartitionReplica replica) throws IOException {
    SegmentErasure erasure = command.erasure();
    boolean isCompaction =
        command.progress().isEmpty() && erasure.retained().bytes().hasRemaining();
    if (isCompaction && !replica.config().compacted()) {
      replica.log().eraser().start(SegmentErasure.NONE);
      return false;
    }
    if (!replica.log().eraser().erase(erasure)) {
      return false;
    }
    if (!command.progress().isEmpty()) {
      PartitionId id = replica.metadata().id();
      PrimitiveIterator.OfLong removed =
          erasure.retained().removedOffsets(erasure.firstOffset()).iterator();
      while (removed.hasNext()) {
        long[] offsets = nextOffsets(removed);
        stateMachine.components().forEach(component -> component.erase(id, offsets));
      }
      stateMachine.erasures().advance(id, command.progress(), true);
      // An erased event may have blocked an ordered queue.
      stateMachine.listener().onAppend(id.topicId(), id.partition(), replica.endOffset());
    }
    return true;
  }

  private static long[] nextOffsets(PrimitiveIterator.OfLong offsets) {
    LongStream.Builder next = LongStream.builder();
    for (int i = 0; i < OFFSETS_PER_CALL && offsets.hasNext(); i++) {
      next.add(offsets.nextLong());
    }
    return next.build().toArray();
  }

  private static CommandResult resultOf(boolean isRewritten) {
    return isRewritten ? CommandResult.DONE : CommandResult.NOT_COMPACTED;
  }
}
