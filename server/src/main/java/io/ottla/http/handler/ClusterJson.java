package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.runtime.QuarantineListing.ListedDirectory;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.backup.BackupDurability;
import io.ottla.state.metadata.TopicConfig;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/**
 * JSON representation of a cluster and its brokers. Topics are included only when a single cluster
 * is described.
 */
record ClusterJson(
    String durability,
    @JsonInclude(Include.NON_ABSENT) Optional<BackupJson> backup,
    UUID clusterId,
    String name,
    int numBrokers,
    int replicationFactor,
    int toleratedFailures,
    String logDirectory,
    int partitions,
    long retentionMs,
    List<BrokerJson> brokers,
    Optional<String> kafkaAddress,
    Optional<String> kafkaError,
    @JsonProperty("is_default") boolean isDefault,
    Instant createdAt,
    @JsonInclude(Include.NON_ABSENT) Optional<List<QuarantinedJson>> quarantined,
    @JsonInclude(Include.NON_ABSENT) Optional<List<TopicOutlineJson>> topics) {

  /**
   * The state of the backup. It omits the error, because only operators may see the bucket's
   * location.
   */
  private record BackupJson(
      String state,
      Optional<Instant> newestRestorePoint,
      long lagMs,
      int damagedObjects,
      Optional<Instant> checkedAt,
      boolean hasError) {
    static BackupJson of(BackupDurability backup) {
      BackupStatus status = backup.status();
      return new BackupJson(
          status.state().name().toLowerCase(Locale.ROOT),
          status.restorePointTime(),
          status.lagMs(),
          backup.damage().count(),
          backup.damage().checkedAt(),
          status.error().isPresent() || backup.damage().count() > 0);
    }
  }

  /** A quarantined broker directory. */
  private record QuarantinedJson(
      int node, String path, Instant since, long sizeBytes, String reason) {
    static QuarantinedJson of(ListedDirectory directory) {
      return new QuarantinedJson(
          directory.node(),
          directory.path(),
          Instant.ofEpochMilli(directory.sinceMs()),
          directory.sizeBytes(),
          directory.reason());
    }
  }

  /** A topic in the description of its cluster. */
  private record TopicOutlineJson(String name, List<PartitionJson> partitionDetails) {
    static TopicOutlineJson of(TopicDescription topic) {
      return new TopicOutlineJson(topic.name(), PartitionJson.withStates(topic));
    }
  }

  static ClusterJson of(ClusterDescription cluster, Optional<BackupDurability> backup) {
    return new ClusterJson(
        cluster.durability() + backup.map(BackupDurability::describe).orElse(""),
        backup.map(BackupJson::of),
        cluster.clusterId(),
        cluster.name(),
        cluster.brokers().size(),
        cluster.replicationFactor(),
        cluster.toleratedFailures(),
        cluster.logDirectory(),
        cluster.partitions(),
        TopicConfig.toRetentionMs(cluster.retentionHours()),
        cluster.brokers().stream().map(BrokerJson::of).toList(),
        cluster.kafkaAddress(),
        cluster.kafkaError(),
        cluster.isDefault(),
        Instant.ofEpochMilli(cluster.createdAtMs()),
        cluster
            .quarantined()
            .map(directories -> directories.stream().map(QuarantinedJson::of).toList()),
        cluster.topics().map(topics -> topics.stream().map(TopicOutlineJson::of).toList()));
  }
}
