package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A description of a cluster. Immutable.
 *
 * @param clusterId the cluster id, which is never reused
 * @param name the cluster name, unique in the deployment
 * @param replicationFactor the number of replicas of each partition
 * @param durability a human-readable summary of the failures that the data survives
 * @param logDirectory the directory of the brokers' files, relative to the server's data directory
 * @param partitions the default partition count of new topics
 * @param retentionMs the default retention time of new topics, in milliseconds; -1 for unlimited
 * @param brokers the brokers, sorted by id
 * @param kafkaAddress the Kafka bootstrap address; null if no Kafka port is open
 * @param kafkaError why a Kafka port cannot be opened, or null
 * @param isDefault whether a request without a cluster name refers to this cluster
 * @param createdAt the creation time, in ISO 8601
 * @param topics the topics, sorted by name; empty in a cluster listing
 * @param json the JSON returned by the server
 */
@Experimental
public record ClusterDescription(
    String clusterId,
    String name,
    int replicationFactor,
    String durability,
    String logDirectory,
    int partitions,
    long retentionMs,
    List<Broker> brokers,
    @Nullable String kafkaAddress,
    @Nullable String kafkaError,
    boolean isDefault,
    String createdAt,
    List<Topic> topics,
    String json) {

  /**
   * One of a cluster's brokers. Immutable.
   *
   * @param id the broker id, starting at 1
   * @param state the state, such as {@code running} or {@code stopped}
   * @param directory the directory of the broker's files, relative to the server's data directory
   */
  public record Broker(int id, String state, String directory) {
    private static Broker of(Fields fields) {
      return new Broker(fields.integer("id"), fields.text("state"), fields.text("directory"));
    }
  }

  /**
   * One of a cluster's topics. Immutable.
   *
   * @param name the topic name
   * @param partitionDetails the partitions, sorted by number and without replica details
   */
  public record Topic(String name, List<PartitionDescription> partitionDetails) {
    private static Topic of(Fields fields) {
      return new Topic(
          fields.text("name"), fields.objects("partition_details", PartitionDescription::of));
    }
  }

  static ClusterDescription of(Fields fields) {
    return new ClusterDescription(
        fields.text("cluster_id"),
        fields.text("name"),
        fields.integer("replication_factor"),
        fields.text("durability"),
        fields.text("log_directory"),
        fields.integer("partitions"),
        fields.number("retention_ms"),
        fields.objects("brokers", Broker::of),
        fields.optionalText("kafka_address"),
        fields.optionalText("kafka_error"),
        fields.isTrue("is_default"),
        fields.text("created_at"),
        fields.objects("topics", Topic::of),
        fields.json());
  }
}
