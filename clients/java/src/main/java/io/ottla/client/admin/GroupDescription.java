package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A description of a consumer group. Immutable.
 *
 * @param group the group name, unique in its cluster
 * @param cluster the cluster name
 * @param state the group state, such as {@code stable} or {@code empty}
 * @param generation the generation, which increases whenever the assignment changes
 * @param members the group's members
 * @param partitions the offsets and lag of each partition
 * @param lag the total lag; null if unknown
 * @param offsetsTopic the topic that stores the group's committed offsets
 * @param offsetsPartition the group's partition in that topic
 * @param json the JSON returned by the server
 */
@Experimental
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
   * A member of a consumer group. Immutable.
   *
   * @param memberId the member id, unique in the group
   * @param consumerId the consumer id; null for a Kafka client
   * @param clientId the client id set by the consumer; null if none
   * @param active false if the consumer's session has expired
   * @param assignment the partitions assigned to the consumer
   */
  public record Member(
      String memberId,
      @Nullable Long consumerId,
      @Nullable String clientId,
      boolean active,
      List<TopicPartition> assignment) {
    private static Member of(Fields fields) {
      return new Member(
          fields.text("member_id"),
          fields.optionalNumber("consumer_id"),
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
