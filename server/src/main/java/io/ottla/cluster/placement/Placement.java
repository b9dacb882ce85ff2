package io.ottla.cluster.placement;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.TopologyCommand.BeginMove;
import io.ottla.cluster.placement.TopologyCommand.RemakeBroker;
import io.ottla.cluster.placement.TopologyCommand.WithdrawMove;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Decides where brokers go. Immutable. The rules, the strongest first:
 *
 * <ol>
 *   <li>The brokers of a cell are on three nodes. A broker goes only while the other two have
 *       everything.
 *   <li>A node gets no broker that would fill more than 80 % of its disk, or more than its memory.
 *   <li>Brokers leave nodes that are lost, that are drained, or whose disks are 85 % full.
 *   <li>A cell is in as many zones as possible.
 *   <li>All nodes have about the same weight. Each broker weighs 1, and more by its share of the
 *       bytes.
 * </ol>
 *
 * A node takes part in one move at a time. A move for balance lowers the sum of the squared
 * weights, so moves come to an end.
 */
public final class Placement {
  private static final double FULL = 0.85;
  private static final double FULL_ENOUGH = 0.80;

  /** Sizes far below this hardly count, so that small clusters are balanced by numbers. */
  private static final double SMALL_BYTES = 1 << 30;

  /**
   * The least weight that a move must win, so that growing data cannot swing a broker back and
   * forth.
   */
  private static final double MARGIN = 0.25;

  private final Topology topology;
  private final SortedMap<Integer, SeenNode> nodes;
  private final Map<BrokerName, SeenBroker> brokers;
  private final double meanBytes;

  /** The brokers of each node, as they will be after all present moves. */
  private final Map<Integer, List<BrokerName>> held = new HashMap<>();

  /** For how long a node has not answered. */
  public enum Presence {
    UP,
    /** For a moment, as at a restart. */
    SILENT,
    /** For so long that no move waits for it. */
    AWAY,
    /** For so long that its brokers are made again elsewhere. */
    LOST
  }

  public record SeenNode(Presence presence, NodeCapacity room) {}

  /**
   * A broker as its node describes it.
   *
   * @param isWhole whether it runs at its home, and has everything
   */
  public record SeenBroker(boolean isWhole, long bytes) {}

  /**
   * @param nodes the nodes that are not removed
   * @param brokers all brokers, and the votes
   */
  public Placement(
      Topology topology, Map<Integer, SeenNode> nodes, Map<BrokerName, SeenBroker> brokers) {
    this.topology = topology;
    this.nodes = new TreeMap<>(nodes);
    this.brokers = brokers;
    this.meanBytes = brokers.values().stream().mapToLong(SeenBroker::bytes).average().orElse(0);
    nodes.keySet().forEach(node -> held.put(node, new ArrayList<>()));
    for (BrokerName name : brokers.keySet()) {
      if (!isVote(name)) {
        held.get(topology.moveOf(name).map(Reassignment::to).orElse(topology.home(name).node()))
            .add(name);
      }
    }
  }

  /** Returns the nodes for the brokers of a new cluster; empty if too few have the memory. */
  public Optional<List<Integer>> ofNewCluster(int cells) {
    List<Integer> all = new ArrayList<>();
    for (int i = 0; i < cells; i++) {
      List<Integer> cell = new ArrayList<>();
      while (cell.size() < ClusterLayout.CELL_BROKERS) {
        Optional<Integer> best =
            nodes.keySet().stream()
                .filter(node -> !cell.contains(node) && !topology.draining().contains(node))
                .filter(
                    node ->
                        !isUp(node)
                            || held.get(node).size() + Collections.frequency(all, node)
                                < room(node).mostBrokers())
                .min(
                    Comparator.comparing((Integer node) -> !isUp(node))
                        .thenComparing(node -> room(node).usedWith(0) > FULL)
                        .thenComparing(node -> sharesZone(node, cell))
                        .thenComparingDouble(
                            node -> weight(node) + Collections.frequency(all, node)));
        if (best.isEmpty()) {
          return Optional.empty();
        }
        cell.add(best.get());
      }
      cell.stream().sorted().forEach(all::add);
    }
    return Optional.of(all);
  }

  /** Returns why a split must not begin now; empty if it may. */
  public Optional<String> objection(TopologyCommand.BeginSplit split) {
    for (int node : nodes.keySet()) {
      List<BrokerName> parents =
          held.get(node).stream().filter(name -> name.cluster().equals(split.cluster())).toList();
      int needed = held.get(node).size() + parents.size() * (split.brokers() / split.parents() - 1);
      if (!parents.stream().allMatch(name -> brokers.get(name).isWhole())) {
        return Optional.of(
            "all brokers must run and have everything, and one of node %d does not"
                .formatted(node));
      }
      if (!parents.isEmpty() && needed > room(node).mostBrokers()) {
        return Optional.of(
            "node %d would have %d brokers, and has memory for %d: add nodes, split in smaller steps, or use --memory"
                .formatted(node, needed, room(node).mostBrokers()));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether each new broker that has no seed yet could be rebuilt from the rest of its
   * cell.
   */
  public boolean canSpareSeeds(Split split) {
    return split.unseeded().stream()
        .allMatch(broker -> areOthersWhole(new BrokerName(split.cluster(), broker)));
  }

  /** Returns the next change; empty if all is well, or nothing can be done now. */
  public Optional<TopologyCommand> next() {
    Optional<TopologyCommand> withdrawal =
        topology.moves().stream()
            .filter(this::isHopeless)
            .findFirst()
            .map(move -> new WithdrawMove(move.id()));
    if (withdrawal.isPresent() || nodes.size() <= ClusterLayout.CELL_BROKERS) {
      return withdrawal;
    }
    return brokers.keySet().stream()
        .filter(this::mayGo)
        .flatMap(
            name ->
                nodes.keySet().stream().filter(to -> mayTake(to, name)).map(to -> weigh(name, to)))
        .filter(PossibleMove::isWorthwhile)
        .max(PossibleMove.WORTH)
        .map(this::change);
  }

  /** A broker that stands still must start again at once if its cell needs it. */
  private boolean isHopeless(Reassignment move) {
    return isAway(move.from())
        || isAway(move.to())
        || topology.draining().contains(move.to())
        || (move.isHanding() && !areOthersWhole(move.name()));
  }

  private TopologyCommand change(PossibleMove chosen) {
    BrokerName name = chosen.name();
    return isRemade(name)
        ? new RemakeBroker(name, chosen.to(), topology.cellOf(name))
        : new BeginMove(name, chosen.to(), topology.cellOf(name));
  }

  /** A vote has next to no data, so it is always rebuilt at its new home. */
  private boolean isRemade(BrokerName name) {
    int from = topology.home(name).node();
    return isVote(name)
        || nodes.get(from).presence() == Presence.LOST
        || (isAway(from) && topology.draining().contains(from));
  }

  private boolean mayGo(BrokerName name) {
    return topology.moves().stream().noneMatch(move -> move.name().sharesCell(name))
        && topology.splitOf(name.cluster()).isEmpty()
        && areOthersWhole(name)
        && (isRemade(name) || (brokers.get(name).isWhole() && isFree(topology.home(name).node())));
  }

  private boolean areOthersWhole(BrokerName name) {
    return others(name).allMatch(other -> brokers.get(other).isWhole());
  }

  private static Stream<BrokerName> others(BrokerName name) {
    return ClusterLayout.cell(name.broker()).stream()
        .filter(other -> other != name.broker())
        .map(other -> new BrokerName(name.cluster(), other));
  }

  private boolean mayTake(int node, BrokerName name) {
    return isFree(node)
        && !topology.draining().contains(node)
        && topology.cellOf(name).stream().noneMatch(home -> home.node() == node)
        && held.get(node).stream().allMatch(other -> brokers.get(other).isWhole())
        && (isVote(name)
            || (held.get(node).size() < room(node).mostBrokers()
                && room(node).usedWith(bytes(name)) <= FULL_ENOUGH));
  }

  /** What a move would win: zones for its cell, weight, and spread for its cluster. */
  private record PossibleMove(
      BrokerName name, int to, boolean isNeeded, int zones, double weight, long spread) {
    static final Comparator<PossibleMove> WORTH =
        Comparator.comparing(PossibleMove::isNeeded)
            .thenComparingInt(PossibleMove::zones)
            .thenComparingLong(move -> Math.round(move.weight))
            .thenComparingLong(PossibleMove::spread);

    boolean isWorthwhile() {
      return isNeeded || zones > 0 || (zones == 0 && weight > MARGIN);
    }
  }

  private PossibleMove weigh(BrokerName name, int to) {
    int from = topology.home(name).node();
    List<Integer> rest = others(name).map(other -> topology.home(other).node()).toList();
    boolean isNeeded =
        topology.draining().contains(from)
            || nodes.get(from).presence() == Presence.LOST
            || (bytes(name) > 0 && room(from).usedWith(0) > FULL);
    int zones =
        isUp(from) || isNeeded ? Boolean.compare(sharesZone(from, rest), sharesZone(to, rest)) : 0;
    return new PossibleMove(
        name,
        to,
        isNeeded,
        zones,
        isVote(name) ? 0 : weight(from) - weight(to) - weight(name),
        count(from, name.cluster()) - count(to, name.cluster()));
  }

  private long count(int node, UUID cluster) {
    return held.get(node).stream().filter(name -> name.cluster().equals(cluster)).count();
  }

  private double weight(int node) {
    return held.get(node).stream().mapToDouble(this::weight).sum();
  }

  private double weight(BrokerName name) {
    return 1 + (double) bytes(name) / (meanBytes + SMALL_BYTES);
  }

  /** A broker that is lost cannot say its size, but the rest of its cell has the same. */
  private long bytes(BrokerName name) {
    return others(name).mapToLong(other -> brokers.get(other).bytes()).max().orElse(0);
  }

  private boolean sharesZone(int node, List<Integer> others) {
    return others.stream().anyMatch(other -> room(other).zone().equals(room(node).zone()));
  }

  private static boolean isVote(BrokerName name) {
    return name.cluster().equals(BrokerName.VOTERS);
  }

  private NodeCapacity room(int node) {
    return nodes.get(node).room();
  }

  private boolean isUp(int node) {
    return nodes.get(node).presence() == Presence.UP;
  }

  private boolean isAway(int node) {
    return nodes.get(node).presence().compareTo(Presence.AWAY) >= 0;
  }

  private boolean isFree(int node) {
    return isUp(node) && topology.moves().stream().noneMatch(move -> move.involves(node));
  }
}
