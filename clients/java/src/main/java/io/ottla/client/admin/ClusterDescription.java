package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cluster as the server describes it. Immutable.
 *
 * @param clusterId the cluster's id, unique for ever
 * @param name the cluster's name, unique in a deployment
 * @param replicationFactor the number of brokers that hold each partition
 * @param durability a sentence that says which failures the events survive
 * @param logDirectory the directory of the brokers' files, below the server's data directory
 * @param partitions the default number of a topic's partitions
 * @param retentionHours the default time in hours that a topic keeps its records; -1 for ever
 * @param brokers the brokers by number
 * @param kafka where Kafka's clients connect first, or why they cannot; null if they never can
 * @param createdAt the time of creation in ISO format
 * @param topics the topics by name; empty in a list of clusters
 * @param json the server's own document
 */
public record ClusterDescription(
    String clusterId,
    String name,
    int replicationFactor,
    String durability,
    String logDirectory,
    int partitions,
    double retentionHours,
    List<Broker> brokers,
    @Nullable String kafka,
    String createdAt,
    List<Topic> topics,
    String json) {

  /**
   * One of a cluster's brokers. Immutable.
   *
   * @param id the broker's number, from 1
   * @param state {@code running}, {@code stopped} and the like
   * @param directory the directory of the broker's files, below the server's data directory
   */
  public record Broker(int id, String state, String directory) {
    private static Broker of(Fields fields) {
      return new Broker(fields.integer("id"), fields.text("state"), fields.text("directory"));
    }
  }

  /**
   * One of a cluster's topics. Immutable.
   *
   * @param name the topic's name
   * @param partitions the partitions by number, without details of their replicas
   */
  public record Topic(String name, List<PartitionDescription> partitions) {
    private static Topic of(Fields fields) {
      return new Topic(fields.text("name"), fields.objects("partitions", PartitionDescription::of));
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
        fields.decimal("retention_policies"),
        fields.objects("brokers", Broker::of),
        fields.optionalText("kafka"),
        fields.text("created_at"),
        fields.objects("topics", Topic::of),
        fields.json());
  }
}
