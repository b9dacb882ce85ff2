package io.ottla.http.route;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.broker.administer.TopicDescription;
import io.ottla.broker.administer.TopicDescription.PartitionDescription;
import io.ottla.broker.administer.TopicDescription.ReplicaDescription;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A partition of a topic.
 *
 * @param replicaDetails the directory and size of each replica; absent in the description of a
 *     cluster
 */
record PartitionJson(
    int partition,
    OptionalInt leader,
    List<Integer> replicas,
    long startOffset,
    long endOffset,
    @JsonInclude(Include.NON_ABSENT) Optional<List<ReplicaDescription>> replicaDetails) {

  /** Returns the partitions of a topic, without the details of their replicas. */
  public static List<PartitionJson> of(TopicDescription topic) {
    return topic.partitions().stream().map(each -> of(each, Optional.empty())).toList();
  }

  static List<PartitionJson> withReplicas(TopicDescription topic) {
    return topic.partitions().stream()
        .map(each -> of(each, Optional.of(each.replicaDetails())))
        .toList();
  }

  private static PartitionJson of(
      PartitionDescription partition, Optional<List<ReplicaDescription>> replicaDetails) {
    return new PartitionJson(
        partition.partition(),
        partition.leader(),
        partition.replicas(),
        partition.startOffset(),
        partition.endOffset(),
        replicaDetails);
  }
}
