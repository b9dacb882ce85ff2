package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.service.admin.ReplicaState;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import io.ottla.service.transaction.DescribeTransactions.TransactionDescription;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * JSON representation of a partition.
 *
 * @param replicaDetails the directory and size of each replica; only in the description of one
 *     topic
 * @param replicaStates omitted in a list of topics
 * @param waitsFor omitted unless a transaction is open in the partition
 * @param unavailable omitted unless the only copy of offloaded events is damaged
 */
record PartitionJson(
    int partition,
    OptionalInt leader,
    List<Integer> replicas,
    long startOffset,
    long endOffset,
    long lastStableOffset,
    @JsonInclude(Include.NON_ABSENT) Optional<List<ReplicaDescription>> replicaDetails,
    @JsonInclude(Include.NON_EMPTY) List<ReplicaState> replicaStates,
    @JsonInclude(Include.NON_ABSENT) Optional<BlockingTransactionJson> waitsFor,
    @JsonInclude(Include.NON_EMPTY) List<RangeJson> unavailable) {
  /** Consecutive offsets, including the last. */
  record RangeJson(long firstOffset, long lastOffset) {}

  /**
   * The open transaction that holds back the partition's last stable offset.
   *
   * @param transactionalId omitted unless the caller may see it
   */
  record BlockingTransactionJson(
      @JsonInclude(Include.NON_ABSENT) Optional<String> transactionalId, Instant since) {}

  /**
   * Returns a copy with the open transaction that determines the last stable offset. Returns this
   * instance if none of the transactions includes the partition.
   */
  PartitionJson withBlockingTransaction(
      String topic, List<TransactionDescription> openTransactions) {
    return openTransactions.stream()
        .flatMap(transaction ->
            transaction.partitions().stream()
                .filter(
                    blocked -> blocked.partition() == partition && blocked.topic().equals(topic))
                .map(blocked -> Map.entry(blocked.firstOffset(), transaction)))
        .min(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .map(open -> new BlockingTransactionJson(open.id().map(id -> id.name()), open.startedAt()))
        .map(blocking ->
            new PartitionJson(
                partition,
                leader,
                replicas,
                startOffset,
                endOffset,
                lastStableOffset,
                replicaDetails,
                replicaStates,
                Optional.of(blocking),
                unavailable))
        .orElse(this);
  }

  /** Returns the partitions of a topic without replica details. */
  public static List<PartitionJson> of(TopicDescription topic) {
    return topic.partitions().stream()
        .map(partition -> of(partition, Optional.empty(), List.of()))
        .toList();
  }

  static List<PartitionJson> withStates(TopicDescription topic) {
    return topic.partitions().stream()
        .map(partition -> of(partition, Optional.empty(), partition.replicaStates()))
        .toList();
  }

  static List<PartitionJson> withReplicas(TopicDescription topic) {
    return topic.partitions().stream()
        .map(partition ->
            of(partition, Optional.of(partition.replicaDetails()), partition.replicaStates()))
        .toList();
  }

  private static PartitionJson of(
      PartitionDescription partition,
      Optional<List<ReplicaDescription>> replicaDetails,
      List<ReplicaState> replicaStates) {
    return new PartitionJson(
        partition.partition(),
        partition.leader(),
        partition.replicas(),
        partition.startOffset(),
        partition.endOffset(),
        partition.lastStableOffset(),
        replicaDetails,
        replicaStates,
        Optional.empty(),
        partition.unavailable().stream()
            .map(range -> new RangeJson(range.firstOffset(), range.nextOffset() - 1))
            .toList());
  }
}
