package io.ottla.cluster.node.membership;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The broken links of this node. Immutable.
 *
 * <p>A link is <em>broken</em> if its peer is running, but one of the two nodes cannot call the
 * other. A peer is known to be running if it responds, calls this node, or responds to another
 * peer. A node that has stopped therefore breaks no link, except briefly while its peers notice
 * that.
 *
 * @param sinceNanos when each link was first seen to be broken, by the peer's id
 * @param lasting the links that have been broken for a minimum time, by the peer's id
 */
record BrokenLinks(Map<Integer, Long> sinceNanos, SortedMap<Integer, Direction> lasting) {
  static final BrokenLinks NONE = new BrokenLinks(Map.of(), new TreeMap<>());

  /** Longer than the nodes take to agree that one of them has started or stopped. */
  static final Duration MIN_DURATION = Duration.ofSeconds(5);

  /** The calls that fail. */
  enum Direction {
    /** This node cannot call the peer. The reverse may also be true. */
    OUTGOING,
    /** Only the peer's calls fail. */
    INCOMING
  }

  /**
   * What this node knows about the connections between the nodes. All numbers are node ids.
   *
   * @param members all nodes of the deployment
   * @param reachableByNode for this node and each that responds to it, the nodes that respond there
   * @param callers the nodes that have called this one recently
   */
  record Observation(
      int self,
      List<Integer> members,
      Map<Integer, List<Integer>> reachableByNode,
      Set<Integer> callers) {}

  /**
   * Returns the links after an observation.
   *
   * @param nowNanos the time of the observation, on a monotonic clock
   * @param minDuration the time after which a broken link is lasting
   */
  BrokenLinks update(Observation observed, long nowNanos, Duration minDuration) {
    if (!observed.reachableByNode().containsKey(observed.self())) {
      return NONE; // This node is starting, or fenced.
    }
    Set<Integer> running = new HashSet<>(observed.callers());
    running.addAll(observed.reachableByNode().keySet());
    observed.reachableByNode().values().forEach(running::addAll);
    running.retainAll(observed.members());
    running.remove(observed.self());
    Map<Integer, Long> nextSinceNanos = new HashMap<>();
    SortedMap<Integer, Direction> nextLasting = new TreeMap<>();
    for (int peer : running) {
      List<Integer> reachableFromPeer = observed.reachableByNode().get(peer);
      if (reachableFromPeer == null || !reachableFromPeer.contains(observed.self())) {
        long brokenNanos = sinceNanos.getOrDefault(peer, nowNanos);
        nextSinceNanos.put(peer, brokenNanos);
        if (nowNanos - brokenNanos >= minDuration.toNanos()) {
          nextLasting.put(
              peer, reachableFromPeer == null ? Direction.OUTGOING : Direction.INCOMING);
        }
      }
    }
    return new BrokenLinks(nextSinceNanos, nextLasting);
  }

  /** Returns the number of broken links, however recent. */
  int count() {
    return sinceNanos.size();
  }

  /** Returns whether a lasting fault keeps this node from calling a running peer. */
  boolean cannotCall(int peer) {
    return lasting.get(peer) == Direction.OUTGOING;
  }

  /** Describes each lasting fault to an operator. */
  List<String> describe() {
    return lasting.keySet().stream()
        .map(peer ->
            cannotCall(peer)
                ? "this node cannot connect to node " + peer + ", which is running"
                : "node " + peer + " cannot connect to this node")
        .toList();
  }
}
