package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.record.Compression;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The topics that a restore creates, one for each topic of the backup. Immutable.
 *
 * @param topics the new topics, in the order of the backup's heading; empty for one that is not
 *     restored
 */
record RestorePlan(List<Optional<Topic>> topics) {
  RestorePlan {
    topics = List.copyOf(topics);
  }

  /** Returns the topics that are restored. */
  List<Topic> restored() {
    return topics.stream().flatMap(Optional::stream).toList();
  }

  /**
   * Returns the plan for a cluster, which the restore does not change yet.
   *
   * @throws RestoreRejectedException if the request does not fit the backup, or a topic exists
   *     already
   */
  static RestorePlan of(Cluster cluster, BackupHeader heading, RestoreBackup.RestoreRequest request)
      throws RestoreRejectedException {
    Set<String> wanted = new HashSet<>(request.topics());
    heading.topics().forEach(topic -> wanted.remove(topic.name()));
    if (!wanted.isEmpty()) {
      throw refused(
          ErrorCode.TOPIC_NOT_FOUND,
          "the backup has no topic " + ServiceError.abbreviate(wanted.iterator().next()),
          "topics");
    }
    int chosen = request.topics().isEmpty() ? heading.topics().size() : request.topics().size();
    if (request.as().isPresent() && chosen != 1) {
      throw refused(
          ErrorCode.INVALID_REQUEST,
          "as names one topic anew, and %d would be restored: choose one".formatted(chosen),
          "as");
    }
    List<Optional<Topic>> topics = new ArrayList<>();
    Set<String> names = new HashSet<>();
    long placed = cluster.view().topics().stream().mapToLong(Topic::partitions).sum();
    for (BackupHeader.BackedUpTopic each : heading.topics()) {
      if (!request.topics().isEmpty() && !request.topics().contains(each.name())) {
        topics.add(Optional.empty());
        continue;
      }
      Topic topic = topic(cluster, each, request.as().orElse(each.name()), placed);
      if (cluster.view().topic(topic.name()).isPresent() || !names.add(topic.name())) {
        throw refused(
            ErrorCode.TOPIC_EXISTS,
            "cluster %s has a topic %s already: restore it under another name"
                .formatted(cluster.name(), topic.name()),
            "topics");
      }
      placed += topic.partitions();
      topics.add(Optional.of(topic));
    }
    RestorePlan plan = new RestorePlan(topics);
    plan.checkSize(cluster);
    return plan;
  }

  /** Checks that the process has memory for the partitions, and that one entry holds all topics. */
  private void checkSize(Cluster cluster) throws RestoreRejectedException {
    int partitions = restored().stream().mapToInt(Topic::partitions).sum();
    Optional<ServiceError> refusal = cluster.checkPartitionCapacity(partitions);
    if (refusal.isPresent()) {
      throw new RestoreRejectedException(refusal.get());
    }
    int sizeBytes = MetadataCodec.encode(new MetadataCommand.BeginRestore(restored())).remaining();
    if (sizeBytes > ReplicationGroup.MAX_PAYLOAD_BYTES) {
      throw refused(
          ErrorCode.INVALID_REQUEST, "these are too many topics at once: choose some", "topics");
    }
  }

  private static Topic topic(
      Cluster cluster, BackupHeader.BackedUpTopic from, String name, long placedBefore)
      throws RestoreRejectedException {
    if (!Names.isTopicName(name) || Names.isInternal(name)) {
      throw refused(
          ErrorCode.INVALID_REQUEST,
          "a topic cannot have the name " + ServiceError.abbreviate(name),
          "as");
    }
    TopicConfig config =
        new TopicConfig(
            from.retentionHours(),
            from.retentionBytes(),
            from.segmentBytes(),
            find(Compression.values(), Compression::configName, from.compression()),
            find(CleanupPolicy.values(), CleanupPolicy::text, from.cleanupPolicy()),
            from.maxRecordBytes(),
            find(TimestampType.values(), TimestampType::text, from.timestampType()));
    Optional<TopicConfig.Violation> violation = config.findViolation();
    if (violation.isPresent() || from.partitions().size() > Topic.MAX_PARTITIONS) {
      throw refused(
          ErrorCode.DAMAGED_BACKUP,
          "topic %s in the backup has impossible settings".formatted(from.name()),
          "topics");
    }
    int dataGroups = cluster.dataGroups().size();
    int known = cluster.view().firstGroupOf(name);
    int firstGroup = known == Topic.ANY_GROUP ? 1 + (int) (placedBefore % dataGroups) : known;
    List<Integer> groups = Topic.assignRoundRobin(firstGroup, from.partitions().size(), dataGroups);
    return new Topic(UUID.randomUUID(), name, groups, config, cluster.clock().millis());
  }

  private static <T> T find(T[] values, Function<T, String> text, String wanted)
      throws RestoreRejectedException {
    return Stream.of(values)
        .filter(value -> text.apply(value).equals(wanted))
        .findFirst()
        .orElseThrow(
            () ->
                refused(
                    ErrorCode.DAMAGED_BACKUP,
                    "the backup has an unknown setting: " + ServiceError.abbreviate(wanted),
                    "topics"));
  }

  private static RestoreRejectedException refused(ErrorCode code, String detail, String field) {
    return new RestoreRejectedException(ServiceError.of(code, detail).inField(field));
  }
}
