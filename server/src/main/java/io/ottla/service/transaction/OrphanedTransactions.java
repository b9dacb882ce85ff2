package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataGroupTransactions;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionCommand.EndTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts transactions that are open in a participant group but will never be ended by their
 * coordinator, because {@code ottla recover} rolled a data group back. Stateless.
 *
 * <p>Invariant: if a transaction does have a regular end marker, the abort is ordered after it and
 * has no effect. A coordinator opens a transaction before its first write. So if no coordinator
 * still has it open, any end marker has already been added to an outbox, and all outboxes are
 * flushed before aborting.
 */
record OrphanedTransactions(ServingCluster cluster, TransactionCoordinators coordinators) {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanedTransactions.class);
  private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(5);

  private record GroupLeader(DataGroup group, long term, DataGroupTransactions state) {}

  /**
   * Aborts all orphaned transactions. Requires all data group leaders to be in this process, as
   * they are after a recovery.
   *
   * @return true if no orphans remain
   */
  boolean abortAll() {
    List<GroupLeader> leaders = localLeaders();
    if (leaders.size() < cluster.dataGroups().size()) {
      return false;
    }
    Map<EndTransaction, List<DataGroup>> aborts = new HashMap<>();
    for (GroupLeader leader : leaders) {
      leader
          .state()
          .openTransactions()
          .all()
          .forEach(
              open ->
                  aborts
                      .computeIfAbsent(
                          abortCommand(open.producer(), open.transactionNumber()),
                          _ -> new ArrayList<>())
                      .add(leader.group()));
    }
    for (GroupLeader leader : leaders) {
      leader
          .state()
          .table()
          .withOpenTransaction()
          .forEach(id -> aborts.remove(abortCommand(id.producer(), id.transactionNumber())));
    }
    return aborts.isEmpty()
        || (leaders.stream().allMatch(this::flushOutbox)
            && aborts.entrySet().stream()
                .allMatch(entry -> submitAbort(entry.getKey(), entry.getValue())));
  }

  private List<GroupLeader> localLeaders() {
    List<GroupLeader> leaders = new ArrayList<>();
    for (DataGroup group : cluster.dataGroups()) {
      Optional<Leadership> leader = group.leader();
      group
          .localLeader()
          .filter(_ -> leader.isPresent() && leader.equals(group.leader()))
          .ifPresent(
              replica ->
                  leaders.add(
                      new GroupLeader(group, leader.orElseThrow().term(), replica.transactions())));
    }
    return leaders;
  }

  /**
   * Delivers the leader's entire outbox and returns whether that succeeded. First commits an empty
   * entry in the same term, to confirm that the state read earlier was not stale and that no step
   * is partially applied.
   */
  private boolean flushOutbox(GroupLeader leader) {
    List<Integer> groupNumbers = cluster.dataGroups().stream().map(DataGroup::number).toList();
    return leader.group().accumulator().submitInTerm(leader.term(), List.of())
            instanceof ProposalOutcome.Applied
        && coordinators
            .coordinatorFor(cluster, leader.group())
            .deliverOutbox(groupNumbers, System.nanoTime() + DELIVERY_TIMEOUT.toNanos());
  }

  private static EndTransaction abortCommand(ProducerKey producer, long transactionNumber) {
    return new EndTransaction(producer.producerId(), transactionNumber, false);
  }

  private boolean submitAbort(EndTransaction abort, List<DataGroup> groups) {
    LOG.warn(
        "aborting orphaned transaction, unless it has just ended: cluster={} producer={}",
        cluster.name(),
        abort.producerId());
    return groups.stream().allMatch(group -> group.submit(abort).equals(CommandResult.DONE));
  }
}
