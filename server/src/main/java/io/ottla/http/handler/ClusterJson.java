package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.cluster.directory.identity.QuarantinedDirectory;
import io.ottla.http.json.JsonDocument;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.state.metadata.TopicConfig;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A cluster with its brokers. The description of a single cluster has its topics, too. */
record ClusterJson(
    String durability,
    UUID clusterId,
    String name,
    int numBrokers,
    int replicationFactor,
    int toleratedFailures,
    String logDirectory,
    int partitions,
    Number retentionPolicies,
    Number retentionHours,
    long retentionMs,
    List<BrokerJson> brokers,
    Optional<String> kafka,
    Instant createdAt,
    @JsonInclude(Include.NON_ABSENT) Optional<List<SetAsideJson>> quarantined,
    @JsonInclude(Include.NON_ABSENT) Optional<List<TopicOutlineJson>> topics) {

  /** A directory that was set aside from a broker's place. */
  private record SetAsideJson(String path, Instant since, long sizeBytes, String reason) {
    static SetAsideJson of(QuarantinedDirectory directory) {
      return new SetAsideJson(
          directory.path().toString(),
          directory.since(),
          directory.sizeBytes(),
          directory.reason());
    }
  }

  /** A topic in the description of its cluster. */
  private record TopicOutlineJson(String name, List<PartitionJson> partitions) {
    static TopicOutlineJson of(TopicDescription topic) {
      return new TopicOutlineJson(topic.name(), PartitionJson.of(topic));
    }
  }

  static ClusterJson of(ClusterDescription cluster) {
    Number retentionHours = JsonDocument.number(cluster.retentionHours());
    return new ClusterJson(
        cluster.durability(),
        cluster.clusterId(),
        cluster.name(),
        cluster.brokers().size(),
        cluster.replicationFactor(),
        cluster.toleratedFailures(),
        cluster.logDirectory(),
        cluster.partitions(),
        retentionHours,
        retentionHours,
        TopicConfig.defaults(cluster.retentionHours()).retentionMs(),
        cluster.brokers().stream().map(BrokerJson::of).toList(),
        cluster.kafkaBootstrap(),
        Instant.ofEpochMilli(cluster.createdAtMs()),
        cluster.quarantined().map(all -> all.stream().map(SetAsideJson::of).toList()),
        cluster.topics().map(all -> all.stream().map(TopicOutlineJson::of).toList()));
  }
}
