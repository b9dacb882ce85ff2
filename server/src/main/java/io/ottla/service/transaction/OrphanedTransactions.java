package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery.ListUnfinishedTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionKey;
import io.ottla.cluster.api.LeaderQuery.UnfinishedTransactions;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.transaction.TransactionCommand.EndTransaction;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts transactions that are open in a participant group but will never be ended by their
 * coordinator, because an unclean recovery rolled a data group back. Stateless.
 *
 * <p>Invariant: if a transaction does have a regular end marker, the abort is ordered after it and
 * has no effect. A coordinator opens a transaction before its first write. So if no coordinator
 * still has it open, any end marker has already been added to an outbox, and all outboxes are
 * delivered before aborting.
 */
record OrphanedTransactions(ServingCluster cluster) {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanedTransactions.class);
  private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * Aborts all orphaned transactions. Blocks while the coordinators deliver their outboxes.
   *
   * @return true if no orphans remain
   */
  boolean abortAll() {
    if (cluster.dataGroups().stream().anyMatch(group -> group.leader().isEmpty())) {
      return false;
    }
    Map<TransactionKey, List<DataGroup>> orphans = new HashMap<>();
    for (DataGroup group : cluster.dataGroups()) {
      Optional<UnfinishedTransactions> state = query(group);
      if (state.isEmpty()) {
        return false;
      }
      for (TransactionKey key : state.get().written()) {
        orphans.computeIfAbsent(key, _ -> new ArrayList<>()).add(group);
      }
    }
    for (DataGroup group : cluster.dataGroups()) {
      Optional<UnfinishedTransactions> state = query(group);
      if (state.isEmpty()) {
        return false;
      }
      state.get().coordinated().forEach(orphans::remove);
    }
    return orphans.isEmpty()
        || (awaitOutboxes()
            && orphans.entrySet().stream()
                .allMatch(entry -> submitAbort(entry.getKey(), entry.getValue())));
  }

  private static Optional<UnfinishedTransactions> query(DataGroup group) {
    return group.tryQueryLeader(new ListUnfinishedTransactions());
  }

  /** Makes two passes, because the parent of a split may forward a part that it has received. */
  private boolean awaitOutboxes() {
    for (int pass = 0; pass < 2; pass++) {
      if (!cluster.dataGroups().stream().allMatch(OrphanedTransactions::awaitOutbox)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the parts that are now in a group's outbox are delivered in time. First commits
   * an empty entry, so that no step that was observed earlier is still partially applied.
   */
  private static boolean awaitOutbox(DataGroup group) {
    if (!group.accumulator().submitAndAwait(List.of()).equals(CommandResult.DONE)) {
      return false;
    }
    long deadlineNanos = System.nanoTime() + DELIVERY_TIMEOUT.toNanos();
    Optional<UnfinishedTransactions> state = query(group);
    PartSequence last = state.flatMap(UnfinishedTransactions::newestPart).orElse(PartSequence.NONE);
    while (state.isPresent() && System.nanoTime() - deadlineNanos < 0) {
      if (state.get().oldestPart().filter(oldest -> oldest.compareTo(last) <= 0).isEmpty()) {
        return true;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      state = query(group);
    }
    return false;
  }

  private boolean submitAbort(TransactionKey key, List<DataGroup> groups) {
    LOG.warn(
        "aborting orphaned transaction, unless it has just ended: cluster={} producer={}",
        cluster.name(),
        key.producerId());
    EndTransaction abort = new EndTransaction(key.producerId(), key.number(), false);
    return groups.stream().allMatch(group -> group.submit(abort).equals(CommandResult.DONE));
  }
}
