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
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Permanently deletes the oldest events of a topic from all replicas, like {@code DeleteRecords} in
 * Kafka. Thread-safe.
 */
public final class TrimTopic {
  private final Deployment deployment;

  public TrimTopic(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A request to trim a topic.
   *
   * @param partition the partition to trim; empty for all partitions
   * @param beforeOffset the first offset to keep; empty to delete all events before the last stable
   *     offset
   */
  public record TrimRequest(
      Optional<String> cluster, String name, OptionalInt partition, OptionalLong beforeOffset) {}

  /** The offset range of a partition after trimming. The end offset is exclusive. */
  public record TrimmedPartition(int partition, long startOffset, long endOffset) {}

  /**
   * Trims the requested partitions and returns their new offset ranges. An offset below the current
   * start offset has no effect.
   *
   * <p>Errors include {@code OFFSET_BEYOND_END}, {@code TOPIC_COMPACTED} for a topic that is only
   * compacted, and {@code BACKUP_RUNNING} while a backup is reading the partition. After {@code
   * NOT_COMMITTED}, the events may have been deleted. Partitions are trimmed one at a time, so
   * after any error some may already be trimmed.
   */
  public ServiceResult<List<TrimmedPartition>> trim(TrimRequest request) {
    Optional<ServiceError> nameError = TopicRules.validateName(request.name());
    if (nameError.isPresent()) {
      return ServiceResult.rejected(nameError.get());
    }
    return deployment
        .resolveTopic(request.cluster(), request.name())
        .then(resolved -> trim(resolved.cluster(), resolved.topic(), request));
  }

  private static ServiceResult<List<TrimmedPartition>> trim(
      Cluster cluster, Topic topic, TrimRequest request) {
    int firstPartition = request.partition().orElse(0);
    int endPartition = request.partition().isPresent() ? firstPartition + 1 : topic.partitions();
    List<TrimmedPartition> trimmed = new ArrayList<>();
    for (int partition = firstPartition; partition < endPartition; partition++) {
      switch (trim(cluster, topic, partition, request.beforeOffset())) {
        case ServiceResult.Ok<LogOffsets>(LogOffsets offsets) ->
            trimmed.add(
                new TrimmedPartition(
                    partition, offsets.logStartOffset(), offsets.lastStableOffset()));
        case ServiceResult.Rejected<LogOffsets>(ServiceError error) -> {
          return ServiceResult.rejected(error);
        }
      }
    }
    return ServiceResult.ok(trimmed);
  }

  private static ServiceResult<LogOffsets> trim(
      Cluster cluster, Topic topic, int partition, OptionalLong beforeOffset) {
    if (!topic.hasPartition(partition)) {
      return ServiceResult.rejected(
          ServiceError.partitionOutOfRange(topic.name(), topic.partitions(), partition));
    }
    if (!topic.config().retentionEnabled()) {
      return ServiceResult.rejected(
          ErrorCode.TOPIC_COMPACTED,
          "topic %s is compacted and cannot be trimmed; publish a tombstone to remove a key"
              .formatted(topic.name()));
    }
    DataGroup group = cluster.dataGroup(topic, partition);
    Optional<LogOffsets> offsets = offsets(group, topic, partition);
    if (offsets.isEmpty()) {
      return noLeader(topic, partition);
    }
    long endOffset = offsets.get().lastStableOffset();
    long newStartOffset = beforeOffset.orElse(endOffset);
    if (newStartOffset > endOffset) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.OFFSET_BEYOND_END,
                  "partition %d of topic %s ends at offset %d, before the requested offset %d"
                      .formatted(partition, topic.name(), endOffset, newStartOffset))
              .with(new ErrorDetail.Partition(partition))
              .with(new ErrorDetail.EndOffset(endOffset)));
    }
    PartitionId id = new PartitionId(topic.id(), partition);
    if (!cluster.holds().beginRemoval(id)) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.BACKUP_RUNNING,
                  "a backup is still reading partition %d of topic %s"
                      .formatted(partition, topic.name()))
              .retrySoon());
    }
    try {
      return trim(cluster, group, topic, partition, newStartOffset);
    } finally {
      cluster.holds().endRemoval(id);
    }
  }

  private static ServiceResult<LogOffsets> trim(
      Cluster cluster, DataGroup group, Topic topic, int partition, long newStartOffset) {
    var command = new DataCommand.AdvanceLogStartOffset(topic.id(), partition, newStartOffset);
    return switch (group.accumulator().submitAndAwait(List.of(command))) {
      case CommandResult.NotAppended notAppended
          when notAppended.equals(CommandResult.NO_SUCH_PARTITION)
              && cluster.confirmOwnership(group, topic, partition) ->
          ServiceResult.rejected(
              ErrorCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " was deleted concurrently");
      case CommandResult.Done _ ->
          offsets(group, topic, partition)
              .map(ServiceResult::ok)
              .orElseGet(() -> noLeader(topic, partition));
      case CommandResult.NotAppended _ -> noLeader(topic, partition);
      case CommandResult.Unknown(String reason) ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.NOT_COMMITTED,
                      "partition %d of topic %s: %s".formatted(partition, topic.name(), reason))
                  .retrySoon());
      case CommandResult other ->
          throw new IllegalStateException("unexpected result of AdvanceLogStartOffset: " + other);
    };
  }

  private static Optional<LogOffsets> offsets(DataGroup group, Topic topic, int partition) {
    return group
        .leaderReader()
        .flatMap((PartitionReader reader) -> reader.offsets(topic.id(), partition));
  }

  private static <T> ServiceResult<T> noLeader(Topic topic, int partition) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.NO_LEADER,
                "partition %d of topic %s currently has no leader"
                    .formatted(partition, topic.name()))
            .retrySoon());
  }
}
