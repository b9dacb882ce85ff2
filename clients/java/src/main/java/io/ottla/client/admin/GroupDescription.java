package io.ottla.client.admin;

import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group as the server describes it. Immutable.
 *
 * @param group the group's name, unique in its cluster
 * @param cluster the cluster's name
 * @param state {@code stable}, {@code empty} and the like
 * @param generation a number that grows with every change of the assignment
 * @param members the group's members
 * @param partitions the group's progress in each partition
 * @param lag the lag of all partitions together; null if it is not known
 * @param offsetsTopic the topic that holds the group's commits
 * @param offsetsPartition the partition of that topic that holds them
 * @param json the server's own document
 */
public record GroupDescription(
    String group,
    String cluster,
    String state,
    long generation,
    List<Member> members,
    List<PartitionProgress> partitions,
    @Nullable Long lag,
    String offsetsTopic,
    int offsetsPartition,
    String json) {

  /**
   * One of a group's consumers. Immutable.
   *
   * @param consumerId the consumer's number
   * @param clientId the name that the consumer gave itself; null if it gave none
   * @param active whether the consumer's session is still open
   * @param assignment the partitions that the consumer owns
   */
  public record Member(
      long consumerId, @Nullable String clientId, boolean active, List<TopicPartition> assignment) {
    private static Member of(Fields fields) {
      return new Member(
          fields.number("consumer_id"),
          fields.optionalText("client_id"),
          fields.flag("active"),
          fields.objects("assignment", Fields::partition));
    }
  }

  static GroupDescription of(Fields fields) {
    return new GroupDescription(
        fields.text("group"),
        fields.text("cluster"),
        fields.text("state"),
        fields.number("generation"),
        fields.objects("members", Member::of),
        fields.objects("partitions", PartitionProgress::of),
        fields.optionalNumber("lag"),
        fields.text("offsets_topic"),
        fields.integer("offsets_partition"),
        fields.json());
  }
}
