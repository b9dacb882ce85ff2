package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.OptBoolean;
import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.TopologyCommand.AddNode;
import io.ottla.cluster.placement.TopologyCommand.BeginMove;
import io.ottla.cluster.placement.TopologyCommand.BeginSplit;
import io.ottla.cluster.placement.TopologyCommand.DrainNode;
import io.ottla.cluster.placement.TopologyCommand.FinishMove;
import io.ottla.cluster.placement.TopologyCommand.FinishSplit;
import io.ottla.cluster.placement.TopologyCommand.HandOverMove;
import io.ottla.cluster.placement.TopologyCommand.NoteSeeds;
import io.ottla.cluster.placement.TopologyCommand.RaiseLevel;
import io.ottla.cluster.placement.TopologyCommand.RemakeBroker;
import io.ottla.cluster.placement.TopologyCommand.RemoveNode;
import io.ottla.cluster.placement.TopologyCommand.SettleCluster;
import io.ottla.cluster.placement.TopologyCommand.WithdrawMove;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The nodes that came and went, and the homes of all brokers. Immutable.
 *
 * <p>Always true: each broker has one home, which is not a removed node. The brokers of a cell are
 * on different nodes, and at most one of them moves.
 *
 * @param joined the nodes that came after the founding, by number
 * @param homes the homes by cluster and broker. Broker k is on node k unless it is named here
 * @param formatLevel the {@link FeatureLevel} that all nodes read
 */
public record Topology(
    @JsonProperty("joined") SortedMap<Integer, UUID> joined,
    @JsonProperty("draining") Set<Integer> draining,
    @JsonProperty("removed") Set<Integer> removed,
    @JsonProperty("homes") SortedMap<UUID, SortedMap<Integer, BrokerAssignment>> homes,
    @JsonProperty("moves") List<Reassignment> moves,
    @JsonProperty("splits")
        @JacksonInject(value = "none", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<Split> splits,
    @JsonProperty("format_level")
        @JacksonInject(value = "zero", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        int formatLevel) {
  /** The topology of a deployment as it was founded. */
  public static final Topology FOUNDED =
      new Topology(
          new TreeMap<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeMap<>(),
          List.of(),
          List.of(),
          FeatureLevel.FIRST);

  public BrokerAssignment home(BrokerName name) {
    BrokerAssignment named =
        homes.getOrDefault(name.cluster(), Collections.emptySortedMap()).get(name.broker());
    return named == null ? new BrokerAssignment(name.broker(), 0) : named;
  }

  /** Returns the homes of a cluster's brokers. Broker k is element k - 1. */
  public List<BrokerAssignment> homesOf(UUID cluster, int brokers) {
    return IntStream.rangeClosed(1, brokers)
        .mapToObj(broker -> home(new BrokerName(cluster, broker)))
        .toList();
  }

  /** Returns the homes of the three brokers in this one's cell. */
  public List<BrokerAssignment> cellOf(BrokerName name) {
    return ClusterLayout.cell(name.broker()).stream()
        .map(broker -> home(new BrokerName(name.cluster(), broker)))
        .toList();
  }

  public Optional<Split> splitOf(UUID cluster) {
    return splits.stream().filter(split -> split.cluster().equals(cluster)).findAny();
  }

  /** Returns whether a broker is new, and must not run yet. */
  public boolean isUnseeded(BrokerName name) {
    return splitOf(name.cluster())
        .filter(split -> split.unseeded().contains(name.broker()))
        .isPresent();
  }

  public Optional<Reassignment> move(long id) {
    return moves.stream().filter(move -> move.id() == id).findAny();
  }

  public Optional<Reassignment> moveOf(BrokerName name) {
    return moves.stream().filter(move -> move.name().equals(name)).findAny();
  }

  /**
   * Returns why a change cannot be made; empty if it can.
   *
   * @param brokers all brokers that exist, and the votes
   */
  public Optional<String> refusal(TopologyCommand change, List<BrokerName> brokers) {
    return switch (change) {
      case AddNode(int node, UUID uuid) ->
          unless(
              !joined.containsKey(node) && !joined.containsValue(uuid),
              "the node or its number is known already");
      case DrainNode(int node, _) ->
          unless(!removed.contains(node), "node " + node + " is removed");
      case RemoveNode(int node) ->
          unless(
              brokers.stream().noneMatch(name -> home(name).node() == node)
                  && moves.stream().noneMatch(move -> move.involves(node)),
              "node " + node + " still has brokers or a vote: drain it first");
      case SettleCluster(_, List<Integer> nodes) ->
          unless(nodes.stream().noneMatch(removed::contains), "a node was removed meanwhile");
      case BeginMove(BrokerName name, int to, List<BrokerAssignment> seen) ->
          unless(brokers.contains(name) && mayGo(name, to, seen), "the cell has changed");
      case RemakeBroker(BrokerName name, int to, List<BrokerAssignment> seen) ->
          unless(brokers.contains(name) && mayGo(name, to, seen), "the cell has changed");
      case HandOverMove(long id) -> unless(move(id).isPresent(), "the move is over");
      case FinishMove(long id) ->
          unless(move(id).filter(Reassignment::isHanding).isPresent(), "the move is over");
      case BeginSplit(UUID cluster, int parents, _) ->
          unless(
              brokers.stream().filter(name -> name.cluster().equals(cluster)).count() == parents
                  && splitOf(cluster).isEmpty()
                  && moves.stream().noneMatch(move -> move.name().cluster().equals(cluster)),
              "brokers of the cluster are moving or splitting: wait until that is over");
      case FinishSplit(long id) ->
          unless(
              splits.stream().filter(split -> split.id() == id).allMatch(Split::hasMajorities),
              "a new cell has no majority yet");
      case WithdrawMove _, NoteSeeds _, RaiseLevel _ -> Optional.empty();
    };
  }

  private static Optional<String> unless(boolean isAllowed, String refusal) {
    return isAllowed ? Optional.empty() : Optional.of(refusal);
  }

  private boolean mayGo(BrokerName name, int to, List<BrokerAssignment> seen) {
    return cellOf(name).equals(seen)
        && seen.stream().noneMatch(home -> home.node() == to)
        && !removed.contains(to)
        && splitOf(name.cluster()).isEmpty()
        && moves.stream().noneMatch(move -> move.name().sharesCell(name));
  }

  /**
   * Returns the topology after a change that has no {@link #refusal}, in the entry of this index.
   */
  public Topology after(TopologyCommand change, long index) {
    Topology next = copy(formatLevel);
    switch (change) {
      case RaiseLevel(int level) -> {
        return copy(Math.max(formatLevel, level));
      }
      case AddNode(int node, UUID uuid) -> next.joined.put(node, uuid);
      case DrainNode(int node, boolean drains) when drains -> next.draining.add(node);
      case DrainNode(int node, _) -> next.draining.remove(node);
      case RemoveNode(int node) -> {
        next.draining.remove(node);
        next.removed.add(node);
      }
      case SettleCluster(UUID cluster, List<Integer> nodes) -> {
        for (int broker = 1; broker <= nodes.size(); broker++) {
          next.put(new BrokerName(cluster, broker), new BrokerAssignment(nodes.get(broker - 1), 0));
        }
      }
      case BeginMove(BrokerName name, int to, _) ->
          next.moves.add(new Reassignment(index, name, home(name).node(), to, false));
      case RemakeBroker(BrokerName name, int to, _) ->
          next.put(name, new BrokerAssignment(to, index));
      case HandOverMove(long id) ->
          next.moves.replaceAll(
              move ->
                  move.id() == id
                      ? new Reassignment(id, move.name(), move.from(), move.to(), true)
                      : move);
      case FinishMove(long id) -> {
        Reassignment move = move(id).orElseThrow();
        next.moves.remove(move);
        next.put(move.name(), new BrokerAssignment(move.to(), id));
      }
      case WithdrawMove(long id) -> next.moves.removeIf(move -> move.id() == id);
      case BeginSplit(UUID cluster, int parents, int brokers) -> {
        List<Integer> children = IntStream.rangeClosed(parents + 1, brokers).boxed().toList();
        List<BrokerAssignment> former = homesOf(cluster, parents);
        children.forEach(
            child ->
                next.put(
                    new BrokerName(cluster, child),
                    new BrokerAssignment(former.get((child - 1) % parents).node(), index)));
        next.splits.add(new Split(index, cluster, children));
      }
      case NoteSeeds(long id, List<Integer> brokers) ->
          next.splits.replaceAll(split -> split.id() == id ? split.without(brokers) : split);
      case FinishSplit(long id) -> next.splits.removeIf(split -> split.id() == id);
    }
    return next;
  }

  /** Returns the topology without a cluster that was deleted. */
  public Topology without(UUID cluster) {
    Topology next = copy(formatLevel);
    next.homes.remove(cluster);
    next.splits.removeIf(split -> split.cluster().equals(cluster));
    next.moves.removeIf(move -> move.name().cluster().equals(cluster));
    return next;
  }

  /** Returns a copy, which is changed only before anybody else has it. */
  private Topology copy(int level) {
    return new Topology(
        new TreeMap<>(joined),
        new TreeSet<>(draining),
        new TreeSet<>(removed),
        new TreeMap<>(homes),
        new ArrayList<>(moves),
        new ArrayList<>(splits),
        level);
  }

  private void put(BrokerName name, BrokerAssignment home) {
    var ofCluster = new TreeMap<>(homes.getOrDefault(name.cluster(), Collections.emptySortedMap()));
    ofCluster.put(name.broker(), home);
    homes.put(name.cluster(), ofCluster);
  }
}
