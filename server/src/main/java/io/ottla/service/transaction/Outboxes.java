package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderQuery.TransactionReport;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The outboxes of some data groups. Thread-safe. */
public record Outboxes(ServingCluster cluster, List<Integer> groups) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Returns the outboxes of all data groups. */
  public static Outboxes of(ServingCluster cluster) {
    return new Outboxes(cluster, cluster.dataGroups().stream().map(DataGroup::number).toList());
  }

  /**
   * Returns those of the data groups from which splits have created a coordinator. A child inherits
   * its parent's receipts but not its outbox, so it can recognize a transaction that an ancestor is
   * still delivering.
   */
  static Outboxes ofAncestors(ServingCluster cluster, int group) {
    List<Integer> previousCounts = cluster.view().identity().orElseThrow().previousBrokerCounts();
    return new Outboxes(cluster, ancestorsOf(group, previousCounts));
  }

  /**
   * Returns the parent of a group, that parent's parent, and so on.
   *
   * @param previousCounts the number of data groups before each split, oldest first
   */
  static List<Integer> ancestorsOf(int group, List<Integer> previousCounts) {
    List<Integer> ancestors = new ArrayList<>();
    int current = group;
    for (int count : previousCounts.reversed()) {
      if (current > count) {
        current = ClusterIdentity.ancestorOf(current, count);
        ancestors.add(current);
      }
    }
    return ancestors;
  }

  /**
   * Blocks until the groups have delivered the parts that they enqueued up to a time.
   *
   * @param upToMs the time on the cluster's clock
   * @param deadlineNanos the deadline on the {@link System#nanoTime} scale
   * @return false on timeout or interrupt
   */
  public boolean awaitDelivery(long upToMs, long deadlineNanos) {
    try {
      while (!groups.stream().allMatch(group -> hasDelivered(group, upToMs))) {
        if (System.nanoTime() - deadlineNanos >= 0) {
          return false;
        }
        Thread.sleep(POLL_INTERVAL);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Returns the newest part of each group that has ever enqueued one. Blocks.
   *
   * @throws ServiceException {@code NO_LEADER} if a group is unavailable
   */
  public Map<Integer, PartSequence> lastParts() {
    Map<Integer, PartSequence> parts = new HashMap<>();
    for (int group : groups) {
      parts.put(group, reportOf(group).lastPart());
    }
    parts.values().removeIf(PartSequence.NONE::equals);
    return parts;
  }

  private TransactionReport reportOf(int group) {
    return cluster
        .dataGroup(group)
        .queryLeader(new LeaderQuery.ReportTransactions(/* needsReadBarrier= */ true));
  }

  private boolean hasDelivered(int group, long upToMs) {
    return ServiceResult.of(() -> reportOf(group))
        .toOptional()
        .filter(report -> report.outboxBytes() == 0 || report.oldestEnqueuedAtMs() > upToMs)
        .isPresent();
  }
}
