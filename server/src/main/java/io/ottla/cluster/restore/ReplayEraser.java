package io.ottla.cluster.restore;

import io.ottla.platform.result.ErrorCode;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.ErasurePlanner;
import io.ottla.state.datagroup.ErasurePlanner.Step;
import io.ottla.state.datagroup.ErasurePlanner.Target;
import io.ottla.state.datagroup.ErasureProgress;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Carries out erasures by key in one partition of a {@link Replay}, before any client can read it.
 * It submits the commands of a leader as closing entries, so queues learn of the erased events in
 * the same way. Single use; not thread-safe.
 */
final class ReplayEraser {
  private static final int RECALL_BYTES = 2 << 20;

  private final Replay replay;
  private final int group;
  private final PartitionReplica replica;
  private final boolean mustFinish;

  /** Whether a run has been left to the restored cluster, which must then continue there. */
  private boolean hasSkipped;

  private ReplayEraser(Replay replay, int group, PartitionReplica replica, boolean mustFinish) {
    this.replay = replay;
    this.group = group;
    this.replica = replica;
    this.mustFinish = mustFinish;
  }

  /**
   * Erases in all partitions of a topic that the replay has.
   *
   * @param erasures oldest first
   * @param mustFinish whether to recall offloaded segments, and to fail on corrupt ones. Otherwise
   *     both are left to the restored cluster, as are those with an open transaction
   */
  static void erase(
      Replay replay,
      Topic topic,
      List<Erasure> erasures,
      boolean mustFinish,
      RestoreProgress progress)
      throws IOException {
    for (int group : replay.dataGroupNumbers()) {
      DataGroupStateMachine state = replay.dataGroup(group);
      for (int partition = 0; partition < topic.partitions(); partition++) {
        PartitionReplica replica = state.partition(topic.id(), partition).orElse(null);
        if (replica != null) {
          new ReplayEraser(replay, group, replica, mustFinish)
              .run(ErasurePlanner.targetsOf(state, replica, erasures), progress);
        }
      }
    }
  }

  private void run(List<Target> initial, RestoreProgress progress) throws IOException {
    List<Target> targets = initial;
    while (!targets.isEmpty()) {
      progress.report("repeating erasures", 0, 0);
      Map<UUID, ErasureProgress> step = step(targets);
      targets =
          targets.stream()
              .map(
                  each ->
                      each.from(step.getOrDefault(each.id(), ErasureProgress.NONE).nextOffset()))
              .filter(each -> each.fromOffset() < each.endOffset())
              .toList();
    }
  }

  /** Takes a step, and returns where the erasures that it has advanced continue. */
  private Map<UUID, ErasureProgress> step(List<Target> targets) throws IOException {
    ErasurePlanner.Run run = ErasurePlanner.runAt(replica, targets.getFirst().fromOffset());
    if (!mustFinish && replica.hasOffloaded(run.firstOffset(), run.nextOffset())) {
      return skip(targets, run);
    }
    Step step;
    try {
      step = ErasurePlanner.nextStep(replica, targets);
    } catch (CorruptBatchException e) {
      if (mustFinish) {
        throw e;
      }
      return skip(targets, run);
    }
    return switch (step) {
      case Step.AwaitTransaction() -> skip(targets, run);
      case Step.Roll(var command) -> {
        apply(command);
        boolean isRejected = replica.segments().getLast().baseOffset() == command.baseOffset();
        yield isRejected ? skip(targets, run) : Map.of();
      }
      case Step.Recall(long firstOffset, long nextOffset) -> {
        while (replica.hasOffloaded(firstOffset, nextOffset)) {
          apply(replica.nextRecall(firstOffset, nextOffset, RECALL_BYTES).orElseThrow());
        }
        yield Map.of();
      }
      case Step.Advance(var command) -> {
        if (!hasSkipped) {
          apply(command);
        }
        yield command.progress();
      }
      case Step.Rewrite(var command) -> {
        apply(hasSkipped ? withCountsOnly(command) : command);
        replay.deleteObsoleteFiles(group);
        yield command.progress();
      }
    };
  }

  private Map<UUID, ErasureProgress> skip(List<Target> targets, ErasurePlanner.Run run)
      throws IOException {
    if (mustFinish) {
      throw new RestoreRejectedException(
          ErrorCode.RESTORE_FAILED,
          "cannot repeat an erasure in partition %d of topic %s at offset %d"
              .formatted(replica.partition(), replica.topicName(), run.firstOffset()));
    }
    hasSkipped = true;
    return targets.stream()
        .filter(target -> target.fromOffset() >= run.firstOffset())
        .collect(Collectors.toMap(Target::id, _ -> new ErasureProgress(run.nextOffset(), 0)));
  }

  private static DataCommand withCountsOnly(DataCommand.EraseRecords command) {
    Map<UUID, ErasureProgress> counts = new HashMap<>(command.progress());
    counts.replaceAll((_, progress) -> new ErasureProgress(0, progress.erasedEvents()));
    return new DataCommand.EraseRecords(
        command.topicId(), command.partition(), command.erasure(), counts);
  }

  private void apply(DataCommand command) throws IOException {
    CommandResult result = replay.apply(group, command);
    if (!result.equals(CommandResult.DONE)) {
      throw new IllegalStateException("a step of an erasure was rejected: " + result);
    }
  }
}
