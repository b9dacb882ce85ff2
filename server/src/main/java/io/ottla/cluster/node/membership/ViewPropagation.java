package io.ottla.cluster.node.membership;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Waits until a committed change is <em>propagated</em>: the nodes that have not persisted it are
 * too few to confirm an older view among themselves (see {@link ViewFreshness}). Thread-safe.
 *
 * <p>Invariant: once a change is propagated, each node either receives it or becomes isolated,
 * however the network is partitioned. A commit alone does not ensure this, because two voters are
 * not a majority of four or more nodes.
 */
public final class ViewPropagation {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);

  private final Membership members;

  public ViewPropagation(Membership members) {
    this.members = members;
  }

  /**
   * Blocks until a view is propagated, for at most five seconds.
   *
   * @return an empty list on success, otherwise the ids of the nodes that may lack the view
   */
  public List<Integer> await(DeploymentView view) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      List<Integer> lagging = nodesBehind(view.appliedIndex());
      if (isPropagated(lagging, memberListsOf(lagging))) {
        return List.of();
      }
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        return lagging;
      }
      Thread.sleep(RETRY_BACKOFF);
    }
  }

  /**
   * Returns whether the lagging nodes cannot confirm their views among themselves.
   *
   * @param memberLists each list of all nodes that a lagging node may regard as current
   */
  static boolean isPropagated(List<Integer> lagging, List<List<Integer>> memberLists) {
    return memberLists.stream()
        .noneMatch(ids ->
            ViewFreshness.canConfirmWithoutController(
                ids.stream().filter(lagging::contains).count(), ids.size()));
  }

  private List<Integer> nodesBehind(long index) {
    Map<Integer, NodeStatus> statuses = members.statuses();
    return members.ids().stream()
        .filter(node ->
            !statuses.containsKey(node) || statuses.get(node).quorum().appliedIndex() < index)
        .toList();
  }

  /** Includes the lists that these nodes last reported, since they may have missed a join. */
  private List<List<Integer>> memberListsOf(List<Integer> nodes) {
    List<List<Integer>> lists = new ArrayList<>(List.of(members.ids()));
    for (int node : nodes) {
      members.lastStatus(node).map(ViewPropagation::memberIds).ifPresent(lists::add);
    }
    return lists;
  }

  private static List<Integer> memberIds(NodeStatus status) {
    return IntStream.rangeClosed(1, status.nodes().size())
        .filter(node -> !status.quorum().removedNodes().contains(node))
        .boxed()
        .toList();
  }
}
