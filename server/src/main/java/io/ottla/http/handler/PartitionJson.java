package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import io.ottla.service.transaction.DescribeTransactions.TransactionDescription;
import java.time.Instant;
import java.util.Comparator;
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
    @JsonInclude(Include.NON_ABSENT) Optional<List<ReplicaDescription>> replicaDetails,
    @JsonInclude(Include.NON_ABSENT) Optional<Long> stableOffset,
    @JsonInclude(Include.NON_ABSENT) Optional<AwaitedJson> waitsFor) {
  /** The open transaction that holds the partition's readers back. */
  record AwaitedJson(String transactionalId, Instant since) {}

  /** Returns this partition with the first of these transactions in it. */
  PartitionJson behind(String topic, List<TransactionDescription> open) {
    return open.stream()
        .flatMap(
            one ->
                one.partitions().stream()
                    .filter(held -> held.partition() == partition && held.topic().equals(topic))
                    .map(
                        held ->
                            new PartitionJson(
                                partition,
                                leader,
                                replicas,
                                startOffset,
                                endOffset,
                                replicaDetails,
                                Optional.of(Math.max(startOffset, held.firstOffset())),
                                Optional.of(
                                    new AwaitedJson(
                                        one.id().name(),
                                        Instant.ofEpochMilli(one.id().phaseStartMs()))))))
        .min(Comparator.comparing(one -> one.stableOffset().orElseThrow()))
        .orElse(this);
  }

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
        replicaDetails,
        Optional.empty(),
        Optional.empty());
  }
}
