package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Fact;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.store.DataCommand;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.PartitionId;
import io.ottla.broker.store.PartitionReader;
import io.ottla.broker.store.PartitionReader.Range;
import io.ottla.metadata.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Removes the oldest events of a topic, for ever and on all replicas. Thread-safe. */
public final class TrimTopic {
  private final Deployment deployment;

  public TrimTopic(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A request to remove events.
   *
   * @param partition the partition; empty for all of them
   * @param beforeOffset the first offset that stays; empty to remove all events that are there now
   */
  public record TrimRequest(
      Optional<String> cluster, String name, OptionalInt partition, OptionalLong beforeOffset) {}

  /** The offsets that a partition has afterwards; the end is exclusive. */
  public record Trimmed(int partition, long startOffset, long endOffset) {}

  /**
   * Removes the events, and returns the offsets that the partitions then have. An offset below the
   * present start changes nothing. The refusals are {@code OFFSET_BEYOND_END}, {@code
   * TOPIC_COMPACTED} for a topic that keeps the newest event of each key for ever, and {@code
   * BACKUP_RUNNING} while a backup still reads the partition. After {@code NOT_COMMITTED}, the
   * events may be removed. If a topic has several partitions, some may be trimmed after any
   * refusal.
   */
  public Answer<List<Trimmed>> trim(TrimRequest request) {
    Optional<Refusal> badName = TopicRules.nameRefusal(request.name());
    if (badName.isPresent()) {
      return Answer.refused(badName.get());
    }
    return deployment
        .readyTopic(request.cluster(), request.name())
        .then(found -> trim(found.cluster(), found.topic(), request));
  }

  private static Answer<List<Trimmed>> trim(Cluster cluster, Topic topic, TrimRequest request) {
    int first = request.partition().orElse(0);
    int end = request.partition().isPresent() ? first + 1 : topic.partitions();
    List<Trimmed> trimmed = new ArrayList<>();
    for (int partition = first; partition < end; partition++) {
      switch (trim(cluster, topic, partition, request.beforeOffset())) {
        case Answer.Ok<Range>(Range range) ->
            trimmed.add(new Trimmed(partition, range.startOffset(), range.endOffset()));
        case Answer.Refused<Range>(Refusal refusal) -> {
          return Answer.refused(refusal);
        }
      }
    }
    return Answer.ok(trimmed);
  }

  private static Answer<Range> trim(
      Cluster cluster, Topic topic, int partition, OptionalLong beforeOffset) {
    if (!topic.hasPartition(partition)) {
      return Answer.refused(Refusal.partitionOutOfRange(topic, partition));
    }
    if (!topic.config().retained()) {
      return Answer.refused(
          RefusalCode.TOPIC_COMPACTED,
          "topic %s keeps the newest event of each key; publish a tombstone to remove a key"
              .formatted(topic.name()));
    }
    DataGroup group = cluster.dataGroup(topic, partition);
    Optional<Range> range = rangeOf(group, topic, partition);
    if (range.isEmpty()) {
      return noLeader(topic, partition);
    }
    long endOffset = range.get().endOffset();
    long newStartOffset = beforeOffset.orElse(endOffset);
    if (newStartOffset > endOffset) {
      return Answer.refused(
          Refusal.of(
                  RefusalCode.OFFSET_BEYOND_END,
                  "partition %d of topic %s ends at %d, before %d"
                      .formatted(partition, topic.name(), endOffset, newStartOffset))
              .with(new Fact.Partition(partition))
              .with(new Fact.EndOffset(endOffset)));
    }
    PartitionId id = new PartitionId(topic.id(), partition);
    if (!cluster.holds().beginRemoval(id)) {
      return Answer.refused(
          Refusal.of(
                  RefusalCode.BACKUP_RUNNING,
                  "a backup still reads partition %d of topic %s"
                      .formatted(partition, topic.name()))
              .retrySoon());
    }
    try {
      return trim(cluster, group, topic, partition, newStartOffset);
    } finally {
      cluster.holds().endRemoval(id);
    }
  }

  private static Answer<Range> trim(
      Cluster cluster, DataGroup group, Topic topic, int partition, long newStartOffset) {
    var command = new DataCommand.TrimFront(topic.id(), partition, newStartOffset);
    return switch (group.accumulator().submitAndAwait(List.of(command))) {
      case Outcome.NotAppended refused
          when refused.equals(Outcome.NO_SUCH_PARTITION)
              && cluster.provesGroup(group, topic, partition) ->
          Answer.refused(
              RefusalCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " was deleted meanwhile");
      case Outcome.Done _ ->
          rangeOf(group, topic, partition)
              .map(Answer::ok)
              .orElseGet(() -> noLeader(topic, partition));
      case Outcome.NotAppended _ -> noLeader(topic, partition);
      case Outcome.Unknown(String reason) ->
          Answer.refused(
              Refusal.of(
                      RefusalCode.NOT_COMMITTED,
                      "partition %d of topic %s: %s".formatted(partition, topic.name(), reason))
                  .retrySoon());
      case Outcome other -> throw new IllegalStateException("a trim gave " + other);
    };
  }

  private static Optional<Range> rangeOf(DataGroup group, Topic topic, int partition) {
    return group
        .leaderReader()
        .flatMap((PartitionReader reader) -> reader.stableRange(topic.id(), partition));
  }

  private static <T> Answer<T> noLeader(Topic topic, int partition) {
    return Answer.refused(
        Refusal.of(
                RefusalCode.NO_LEADER,
                "partition %d of topic %s has no leader now".formatted(partition, topic.name()))
            .retrySoon());
  }
}
