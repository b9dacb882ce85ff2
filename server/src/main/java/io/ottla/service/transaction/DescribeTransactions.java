package io.ottla.service.transaction;

import io.ottla.cluster.api.LeaderQuery.ReportTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionReport;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.state.transaction.TransactionalId;
import java.util.Comparator;
import java.util.List;

/**
 * Tells which of Kafka's transactions are open, and where readers wait for them. Groups without a
 * leader are left out. Thread-safe.
 */
public record DescribeTransactions(TopicDirectory directory) {
  /** An open transaction, with those of its partitions that the caller may see. */
  public record TransactionDescription(TransactionalId id, List<HeldPartition> partitions) {}

  /** A partition whose readers cannot pass this offset yet. */
  public record HeldPartition(String topic, int partition, long firstOffset) {}

  /** Returns whether the caller may see an id, whatever it writes to. */
  public boolean shows(ServingCluster cluster, String name) {
    return directory.authorization().isUnlimited()
        || directory.authorization().permissions().allowsTransactionalId(cluster.name(), name);
  }

  /** Returns the open transactions whose ids or topics the caller may see, the oldest first. */
  public List<TransactionDescription> open(ServingCluster cluster) {
    List<TransactionReport> reports =
        cluster.dataGroups().stream()
            .filter(_ -> cluster.transactionsEnabled())
            .flatMap(group -> group.queryLeader(new ReportTransactions(false)).stream())
            .toList();
    return reports.stream()
        .flatMap(report -> report.coordinatedIds().stream())
        .sorted(Comparator.comparingLong(TransactionalId::phaseStartMs))
        .map(
            id ->
                new TransactionDescription(
                    id, partitions(cluster, reports, id.producer().producerId())))
        .filter(one -> !one.partitions().isEmpty() || shows(cluster, one.id().name()))
        .toList();
  }

  public List<TransactionDescription> open(String cluster) {
    return directory.clusters().stream()
        .filter(one -> one.name().equals(cluster))
        .flatMap(one -> open(one).stream())
        .toList();
  }

  private List<HeldPartition> partitions(
      ServingCluster cluster, List<TransactionReport> reports, long producerId) {
    return reports.stream()
        .flatMap(report -> report.firstWrites().getOrDefault(producerId, List.of()).stream())
        .distinct()
        .flatMap(
            write ->
                cluster
                    .view()
                    .topic(write.topicId())
                    .map(
                        topic -> new HeldPartition(topic.name(), write.partition(), write.offset()))
                    .stream())
        .filter(held -> directory.authorization().allowsTopic(cluster.name(), held.topic()))
        .sorted(
            Comparator.comparing(HeldPartition::topic).thenComparingInt(HeldPartition::partition))
        .toList();
  }
}
