package io.ottla.cluster.node.placement;

import io.ottla.cluster.node.placement.TopologyCommand.RecoverCell;
import io.ottla.replication.api.JournalEnd;
import io.ottla.replication.recovery.UncleanRecovery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A cell with groups that have no majority, and the plan for its {@link CellRecovery}. Immutable.
 *
 * <p>Invariant: the command gives up no broker that has a running replica or may get one by being
 * started, and includes no group that has two running replicas.
 *
 * @param brokers the ids of the cell's brokers
 * @param lostBrokers those that are unreachable, or have no replica
 * @param survivors the only running replica of each group without a majority, by group number
 * @param command the command that starts the recovery; empty if there is an obstacle
 * @param obstacle why the cell cannot be recovered now, with the remedy
 */
public record LostCell(
    List<Integer> brokers,
    List<Integer> lostBrokers,
    SortedMap<Integer, Survivor> survivors,
    Optional<RecoverCell> command,
    Optional<String> obstacle) {
  /** The replica whose entries a group keeps. */
  public record Survivor(int broker, JournalEnd journalEnd) {}

  /**
   * What is known about a broker of the cell.
   *
   * @param isStopped whether its node is reachable, and may have a directory that is not in use
   * @param replicas its replicas that run and may vote, by group number; none if it is unreachable
   */
  public record Member(
      BrokerName name, boolean isReachable, boolean isStopped, Map<Integer, JournalEnd> replicas) {
    private boolean isLost() {
      return !isStopped && replicas.isEmpty();
    }
  }

  /**
   * Plans the recovery of a cell. Returns empty if each of its groups has a majority.
   *
   * @param groups the numbers of the cell's groups
   * @param placer chooses another node for a broker, if one is available
   */
  public static Optional<LostCell> plan(
      Topology topology,
      List<Member> members,
      List<Integer> groups,
      Function<BrokerName, Optional<Integer>> placer) {
    List<Integer> lostGroups =
        groups.stream().filter(group -> replicasOf(group, members).size() < 2).toList();
    if (lostGroups.isEmpty()) {
      return Optional.empty();
    }
    SortedMap<Integer, Survivor> survivors = new TreeMap<>();
    for (int group : lostGroups) {
      replicasOf(group, members).stream()
          .filter(survivor -> survivor.journalEnd().index() >= 0)
          .forEach(survivor -> survivors.put(group, survivor));
    }
    List<Member> lost = members.stream().filter(Member::isLost).toList();
    Optional<String> obstacle = findObstacle(topology, members, lostGroups, survivors);
    Optional<RecoverCell> command =
        obstacle.isPresent() ? Optional.empty() : toCommand(topology, lost, survivors, placer);
    if (obstacle.isEmpty() && command.isEmpty()) {
      obstacle =
          Optional.of(
              "no other node has room for one of its brokers: replace the lost nodes first");
    }
    return Optional.of(new LostCell(ids(members), ids(lost), survivors, command, obstacle));
  }

  private static List<Integer> ids(List<Member> members) {
    return members.stream().map(member -> member.name().broker()).toList();
  }

  private static List<Survivor> replicasOf(int group, List<Member> members) {
    List<Survivor> replicas = new ArrayList<>();
    for (Member member : members) {
      Optional.ofNullable(member.replicas().get(group))
          .ifPresent(end -> replicas.add(new Survivor(member.name().broker(), end)));
    }
    return replicas;
  }

  private static Optional<String> findObstacle(
      Topology topology,
      List<Member> members,
      List<Integer> lostGroups,
      Map<Integer, Survivor> survivors) {
    for (Member member : members) {
      if (member.isStopped()) {
        return Optional.of(
            ("broker %d is not running on node %d, which may still have its data: start it or wait"
                 + " for it, also if a recovery has just begun. Only if its data is lost, stop that"
                 + " node")
                .formatted(member.name().broker(), topology.hostOf(member.name())));
      }
    }
    if (!survivors.keySet().containsAll(lostGroups)) {
      return Optional.of(
          "no replica of groups %s has survived: bring a lost node back, or restore a backup"
              .formatted(
                  lostGroups.stream().filter(group -> !survivors.containsKey(group)).toList()));
    }
    return members.stream().anyMatch(Member::isLost)
        ? Optional.empty()
        : Optional.of(
            "two brokers have damaged replicas of groups %s: stop the node of one of them"
                .formatted(lostGroups));
  }

  /** Prefers a broker whose node is reachable, for example because that node was replaced. */
  private static Optional<RecoverCell> toCommand(
      Topology topology,
      List<Member> lost,
      SortedMap<Integer, Survivor> survivors,
      Function<BrokerName, Optional<Integer>> placer) {
    Member emptied = lost.stream().max(Comparator.comparing(Member::isReachable)).orElseThrow();
    Optional<Integer> node =
        emptied.isReachable()
            ? Optional.of(topology.assignment(emptied.name()).node())
            : placer.apply(emptied.name());
    long lastTerm =
        survivors.values().stream()
            .mapToLong(survivor -> survivor.journalEnd().term())
            .max()
            .orElseThrow();
    return node.map(to ->
        new RecoverCell(
            emptied.name(),
            to,
            topology.cellAssignments(emptied.name()),
            ids(lost),
            List.copyOf(survivors.keySet()),
            lastTerm + UncleanRecovery.SKIPPED_TERMS));
  }
}
