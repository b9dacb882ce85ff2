package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataGroupTransactions;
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
 * Aborts the transactions whose end will never come, since {@code ottla recover} has taken a group
 * back. Stateless.
 *
 * <p>Always true: an abort from here follows the real end, if there is one, and then changes
 * nothing. A home opens a transaction before its first write. So if no home has it open any more,
 * its end is among what was owed by then.
 */
record OrphanedTransactions(ServingCluster cluster, TransactionCoordinators homes) {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanedTransactions.class);
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private record GroupLeader(DataGroup group, long term, DataGroupTransactions state) {}

  /**
   * Returns whether none is left. That needs all leaders in this process, as they are after a
   * recovery.
   */
  boolean abortAll() {
    List<GroupLeader> leaders = leaders();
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
                          abort(open.producer(), open.transactionNumber()), _ -> new ArrayList<>())
                      .add(leader.group()));
    }
    for (GroupLeader leader : leaders) {
      leader
          .state()
          .table()
          .withOpenTransaction()
          .forEach(id -> aborts.remove(abort(id.producer(), id.transactionNumber())));
    }
    return aborts.isEmpty()
        || (leaders.stream().allMatch(this::keepsAll)
            && aborts.entrySet().stream().allMatch(one -> submit(one.getKey(), one.getValue())));
  }

  private List<GroupLeader> leaders() {
    List<GroupLeader> leaders = new ArrayList<>();
    for (DataGroup group : cluster.dataGroups()) {
      Optional<Leadership> leader = group.leader();
      group
          .localLeader()
          .filter(_ -> leader.isPresent() && leader.equals(group.leader()))
          .ifPresent(
              led ->
                  leaders.add(
                      new GroupLeader(group, leader.orElseThrow().term(), led.transactions())));
    }
    return leaders;
  }

  /**
   * The empty entry proves that the leader's state was not stale, and that no step was half
   * applied.
   */
  private boolean keepsAll(GroupLeader leader) {
    List<Integer> all = cluster.dataGroups().stream().map(DataGroup::number).toList();
    return leader.group().accumulator().submitInTerm(leader.term(), List.of())
            instanceof ProposalOutcome.Applied
        && homes.of(cluster, leader.group()).keep(all, System.nanoTime() + PATIENCE.toNanos());
  }

  private static EndTransaction abort(ProducerKey producer, long number) {
    return new EndTransaction(producer.producerId(), number, false);
  }

  private boolean submit(EndTransaction abort, List<DataGroup> groups) {
    LOG.warn(
        "transaction without a coordinator is aborted, unless it has just ended: cluster={}"
            + " producer={}",
        cluster.name(),
        abort.producerId());
    return groups.stream().allMatch(group -> group.submit(abort).equals(CommandResult.DONE));
  }
}
