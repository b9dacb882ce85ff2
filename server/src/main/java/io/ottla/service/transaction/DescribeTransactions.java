package io.ottla.service.transaction;

import io.ottla.cluster.api.LeaderQuery.ReportTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionReport;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.transaction.TransactionalId;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Lists the open Kafka transactions and the partitions whose last stable offset they hold back.
 * Data groups without a leader are omitted. Thread-safe.
 */
public record DescribeTransactions(TopicResolver resolver) {
  /**
   * An open transaction, with only those partitions that the principal is authorized to see.
   *
   * @param id empty if the principal may see only that its topics wait for a transaction
   */
  public record TransactionDescription(
      Optional<TransactionalId> id, Instant startedAt, List<BlockedPartition> partitions) {}

  /**
   * A partition in which an open transaction keeps {@code read_committed} consumers from advancing.
   *
   * @param firstOffset the transaction's first offset in the partition
   */
  public record BlockedPartition(String topic, int partition, long firstOffset) {}

  /**
   * Returns whether the principal may see the transactional id regardless of the topics it writes
   * to.
   *
   * @param owner empty if the id does not exist
   */
  public boolean canDescribe(
      ServingCluster cluster, String transactionalId, Optional<Owner> owner) {
    Permissions permissions = resolver.authorization().permissions();
    return permissions.allowsInAllGroups(Action.DESCRIBE)
        || permissions.allowsTransactionalId(cluster.name(), transactionalId, () -> owner);
  }

  /**
   * Returns the open transactions, oldest first. Includes a transaction if the principal may see
   * its id or at least one of its topics.
   *
   * @throws ServiceException if a data group has no leader, or its leader fails the call
   */
  public List<TransactionDescription> list(ServingCluster cluster) {
    List<TransactionReport> reports =
        cluster.dataGroups().stream()
            .map(group -> group.queryLeader(new ReportTransactions(false)))
            .toList();
    return describe(cluster, reports);
  }

  /** Like {@link #list}, but omits every data group that fails. For details of other responses. */
  public List<TransactionDescription> listAvailable(ServingCluster cluster) {
    List<TransactionReport> reports =
        cluster.dataGroups().stream()
            .flatMap(group -> group.tryQueryLeader(new ReportTransactions(false)).stream())
            .toList();
    return describe(cluster, reports);
  }

  /**
   * Returns the visible open transactions of the named cluster, or an empty list if there is no
   * such cluster.
   */
  public List<TransactionDescription> listAvailable(String cluster) {
    return resolver.clusters().stream()
        .filter(candidate -> candidate.name().equals(cluster))
        .flatMap(match -> listAvailable(match).stream())
        .toList();
  }

  private List<TransactionDescription> describe(
      ServingCluster cluster, List<TransactionReport> reports) {
    ClockReading now = cluster.clock().now();
    return reports.stream()
        .flatMap(report -> report.coordinatedIds().stream())
        .sorted(Comparator.comparingLong(TransactionalId::phaseStartMs))
        .map(id -> {
          var partitions = blockedPartitions(cluster, reports, id.producer().producerId());
          return new TransactionDescription(
              Optional.of(id).filter(_ -> isVisible(cluster, id, partitions)),
              Instant.ofEpochMilli(now.toWallMs(id.phaseStartMs())),
              partitions);
        })
        .filter(description -> description.id().isPresent() || !description.partitions().isEmpty())
        .toList();
  }

  /** A grant for one of its topics reaches an id as it reaches a group with that name. */
  private boolean isVisible(
      ServingCluster cluster, TransactionalId id, List<BlockedPartition> partitions) {
    Permissions permissions = resolver.authorization().permissions();
    Optional<Owner> owner = Optional.of(id.owner());
    return canDescribe(cluster, id.name(), owner)
        || partitions.stream()
            .anyMatch(blocked ->
                permissions.allowsInGroup(
                    Action.DESCRIBE,
                    cluster.name(),
                    Optional.of(blocked.topic()),
                    id.name(),
                    () -> owner));
  }

  private List<BlockedPartition> blockedPartitions(
      ServingCluster cluster, List<TransactionReport> reports, long producerId) {
    return reports.stream()
        .flatMap(report -> report.firstWrites().getOrDefault(producerId, List.of()).stream())
        .distinct()
        .flatMap(write ->
            cluster
                .view()
                .topic(write.topicId())
                .map(topic -> new BlockedPartition(topic.name(), write.partition(), write.offset()))
                .stream())
        .filter(blocked -> resolver.authorization().allowsTopic(cluster.name(), blocked.topic()))
        .sorted(
            Comparator.comparing(BlockedPartition::topic)
                .thenComparingInt(BlockedPartition::partition))
        .toList();
  }
}
