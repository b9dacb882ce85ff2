package io.ottla.cluster.backup.restore;

import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.ErasurePlanner;
import io.ottla.state.datagroup.ErasurePlanner.Step;
import io.ottla.state.datagroup.ErasurePlanner.Target;
import io.ottla.state.datagroup.ErasureProgress;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.Topic;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
  private final SchemaRegistry schemas;
  private final int group;
  private final PartitionReplica replica;
  private final boolean mustFinish;

  /** Where the last run ends that each erasure has left to the restored cluster. */
  private final Map<UUID, Long> skippedTo = new HashMap<>();

  private ReplayEraser(
      Replay replay,
      SchemaRegistry schemas,
      int group,
      PartitionReplica replica,
      boolean mustFinish) {
    this.replay = replay;
    this.schemas = schemas;
    this.group = group;
    this.replica = replica;
    this.mustFinish = mustFinish;
  }

  /**
   * Finishes erasures in all partitions of a topic, or fails. Recalls offloaded segments.
   *
   * @param erasures oldest first
   */
  static void finish(
      Replay replay,
      SchemaRegistry schemas,
      Topic topic,
      List<Erasure> erasures,
      RestoreProgress progress)
      throws IOException {
    for (ReplayEraser eraser :
        ofPartitions(replay, schemas, replay.dataGroupNumbers(), topic, true)) {
      eraser.run(erasures, progress);
    }
  }

  /**
   * Like {@link #finish}, but only in some groups. Leaves offloaded and corrupt segments, and those
   * with an open transaction, to the restored cluster.
   *
   * @param hiding the erasures whose remaining events must not be read meanwhile
   */
  static void begin(
      Replay replay,
      SchemaRegistry schemas,
      List<Integer> groups,
      Topic topic,
      List<Erasure> erasures,
      Set<UUID> hiding,
      RestoreProgress progress)
      throws IOException {
    for (ReplayEraser eraser : ofPartitions(replay, schemas, groups, topic, false)) {
      eraser.run(erasures, progress);
      eraser.hideSkipped(hiding);
    }
  }

  private static List<ReplayEraser> ofPartitions(
      Replay replay,
      SchemaRegistry schemas,
      List<Integer> groups,
      Topic topic,
      boolean mustFinish) {
    List<ReplayEraser> erasers = new ArrayList<>();
    for (int group : groups) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        replay
            .dataGroup(group)
            .partition(topic.id(), partition)
            .ifPresent(replica ->
                erasers.add(new ReplayEraser(replay, schemas, group, replica, mustFinish)));
      }
    }
    return erasers;
  }

  private void hideSkipped(Set<UUID> hiding) throws IOException {
    Map<UUID, ErasureProgress> hidden = new HashMap<>();
    skippedTo.forEach(
        (id, endOffset) -> hidden.put(id, new ErasureProgress(0, 0, false, endOffset)));
    hidden.keySet().retainAll(hiding);
    if (!hidden.isEmpty()) {
      apply(new DataCommand.AdvanceErasures(replica.topicId(), replica.partition(), hidden));
    }
  }

  private void run(List<Erasure> erasures, RestoreProgress progress) throws IOException {
    List<Target> targets = ErasurePlanner.targetsOf(replay.dataGroup(group), replica, erasures);
    while (!targets.isEmpty()) {
      progress.report("repeating erasures", 0, 0);
      Map<UUID, ErasureProgress> step = step(targets);
      targets =
          targets.stream()
              .map(each ->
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
      step =
          ErasurePlanner.nextStep(
              replica,
              key -> ValueDecoder.encodingOf(schemas, key),
              EventContent::possibleTexts,
              targets);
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
        if (skippedTo.isEmpty()) {
          apply(command);
        }
        yield command.progress();
      }
      case Step.Rewrite(var command) -> {
        apply(skippedTo.isEmpty() ? command : withCountsOnly(command));
        replay.deleteObsoleteFiles(group);
        yield command.progress();
      }
    };
  }

  private Map<UUID, ErasureProgress> skip(List<Target> targets, ErasurePlanner.Run run)
      throws IOException {
    if (mustFinish) {
      throw new ServiceException(
          ErrorCode.RESTORE_FAILED,
          "cannot repeat an erasure in partition %d of topic %s at offset %d"
              .formatted(replica.partition(), replica.topicName(), run.firstOffset()));
    }
    for (Target target : targets) {
      if (target.fromOffset() >= run.firstOffset() && target.fromOffset() < run.nextOffset()) {
        skippedTo.merge(target.id(), Math.min(run.nextOffset(), target.endOffset()), Math::max);
      }
    }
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
