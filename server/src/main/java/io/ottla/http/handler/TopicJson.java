package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.service.admin.RetentionNotes;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.transaction.DescribeTransactions.TransactionDescription;
import io.ottla.state.metadata.TopicConfig;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/** JSON representation of a topic, with its configuration and partitions. */
record TopicJson(
    UUID topicId,
    String name,
    String cluster,
    boolean internal,
    int partitions,
    long retentionMs,
    long retentionBytes,
    @JsonInclude(Include.NON_ABSENT) Optional<String> retentionNote,
    long segmentBytes,
    String compression,
    String cleanupPolicy,
    int maxRecordBytes,
    String timestampType,
    String schemaValidation,
    long minIdWindowMs,
    OptionalLong idWindowMs,
    long idBytes,
    OptionalInt replicationFactor,
    Map<String, String> configs,
    Instant createdAt,
    List<String> queues,
    List<PartitionJson> partitionDetails) {

  static TopicJson of(TopicDescription topic) {
    return of(topic, OptionalLong.empty(), PartitionJson.of(topic));
  }

  /**
   * Also shows the current deduplication window, each replica, and the transactions that block
   * readers.
   */
  static TopicJson detailed(
      TopicDescription topic,
      OptionalLong idWindowMs,
      List<TransactionDescription> openTransactions) {
    return of(
        topic,
        idWindowMs,
        PartitionJson.withReplicas(topic).stream()
            .map(partition -> partition.withBlockingTransaction(topic.name(), openTransactions))
            .toList());
  }

  private static TopicJson of(
      TopicDescription topic, OptionalLong idWindowMs, List<PartitionJson> partitions) {
    TopicConfig config = topic.config();
    return new TopicJson(
        topic.topicId(),
        topic.name(),
        topic.cluster(),
        topic.internal(),
        topic.partitions().size(),
        config.retentionMs(),
        config.retentionBytes(),
        RetentionNotes.of(topic),
        config.segmentBytes(),
        config.compression().configName(),
        config.cleanupPolicy().text(),
        config.maxRecordBytes(),
        config.timestampType().text(),
        config.schemaValidation().text(),
        topic.minIdWindowMs(),
        idWindowMs,
        topic.idBytes(),
        config.declaredReplicas() == TopicConfig.UNDECLARED
            ? OptionalInt.empty()
            : OptionalInt.of(config.declaredReplicas()),
        config.overridesByName(),
        Instant.ofEpochMilli(topic.createdAtMs()),
        topic.queues(),
        partitions);
  }
}
