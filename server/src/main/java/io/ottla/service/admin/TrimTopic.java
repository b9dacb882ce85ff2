package io.ottla.service.admin;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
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
  public ServiceResult<List<Trimmed>> trim(TrimRequest request) {
    Optional<ServiceError> badName = TopicRules.nameRefusal(request.name());
    if (badName.isPresent()) {
      return ServiceResult.rejected(badName.get());
    }
    return deployment
        .resolveTopic(request.cluster(), request.name())
        .then(found -> trim(found.cluster(), found.topic(), request));
  }

  private static ServiceResult<List<Trimmed>> trim(
      Cluster cluster, Topic topic, TrimRequest request) {
    int first = request.partition().orElse(0);
    int end = request.partition().isPresent() ? first + 1 : topic.partitions();
    List<Trimmed> trimmed = new ArrayList<>();
    for (int partition = first; partition < end; partition++) {
      switch (trim(cluster, topic, partition, request.beforeOffset())) {
        case ServiceResult.Ok<Range>(Range range) ->
            trimmed.add(new Trimmed(partition, range.startOffset(), range.endOffset()));
        case ServiceResult.Rejected<Range>(ServiceError refusal) -> {
          return ServiceResult.rejected(refusal);
        }
      }
    }
    return ServiceResult.ok(trimmed);
  }

  private static ServiceResult<Range> trim(
      Cluster cluster, Topic topic, int partition, OptionalLong beforeOffset) {
    if (!topic.hasPartition(partition)) {
      return ServiceResult.rejected(
          ServiceError.partitionOutOfRange(topic.name(), topic.partitions(), partition));
    }
    if (!topic.config().retentionEnabled()) {
      return ServiceResult.rejected(
          ErrorCode.TOPIC_COMPACTED,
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
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.OFFSET_BEYOND_END,
                  "partition %d of topic %s ends at %d, before %d"
                      .formatted(partition, topic.name(), endOffset, newStartOffset))
              .with(new ErrorDetail.Partition(partition))
              .with(new ErrorDetail.EndOffset(endOffset)));
    }
    PartitionId id = new PartitionId(topic.id(), partition);
    if (!cluster.holds().beginRemoval(id)) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.BACKUP_RUNNING,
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

  private static ServiceResult<Range> trim(
      Cluster cluster, DataGroup group, Topic topic, int partition, long newStartOffset) {
    var command = new DataCommand.TrimFront(topic.id(), partition, newStartOffset);
    return switch (group.accumulator().submitAndAwait(List.of(command))) {
      case CommandResult.NotAppended refused
          when refused.equals(CommandResult.NO_SUCH_PARTITION)
              && cluster.confirmOwnership(group, topic, partition) ->
          ServiceResult.rejected(
              ErrorCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " was deleted meanwhile");
      case CommandResult.Done _ ->
          rangeOf(group, topic, partition)
              .map(ServiceResult::ok)
              .orElseGet(() -> noLeader(topic, partition));
      case CommandResult.NotAppended _ -> noLeader(topic, partition);
      case CommandResult.Unknown(String reason) ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.NOT_COMMITTED,
                      "partition %d of topic %s: %s".formatted(partition, topic.name(), reason))
                  .retrySoon());
      case CommandResult other -> throw new IllegalStateException("a trim gave " + other);
    };
  }

  private static Optional<Range> rangeOf(DataGroup group, Topic topic, int partition) {
    return group
        .leaderReader()
        .flatMap((PartitionReader reader) -> reader.stableRange(topic.id(), partition));
  }

  private static <T> ServiceResult<T> noLeader(Topic topic, int partition) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.NO_LEADER,
                "partition %d of topic %s has no leader now".formatted(partition, topic.name()))
            .retrySoon());
  }
}
