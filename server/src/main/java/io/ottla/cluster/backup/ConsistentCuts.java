package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupRequest.Hold;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.Positions;
import io.ottla.cluster.backup.BackupRequest.Release;
import io.ottla.platform.concurrent.ParallelIo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Finds a position in each group's journal, such that together they are a state that a power
 * failure could have left. Confined to the coordinator's thread.
 *
 * <p>Each leader reports the end of its journal. Once all have answered, at an instant T, each
 * checks:
 *
 * <ol>
 *   <li>that it has committed nothing beyond its position;
 *   <li>that it was still the leader at T, and that its position is committed in the same term.
 * </ol>
 *
 * <p>So everything that was acknowledged or read before T is in the cut. Everything in the cut was
 * proposed before T, so its causes are in the cut too. The argument uses no clock. The {@link
 * WriteBarrier} only ensures that the first check usually passes.
 *
 * <p>If all leaders are in this process, that check follows the reports sooner than an entry is
 * normally committed. The first attempt therefore delays no proposals.
 *
 * <p>Safety rests on the checks alone, so the delay needs no lock and may expire. It expires after
 * 50 ms, or up to 800 ms after failed cuts.
 *
 * <p>A cut must have all the groups that its own metadata lists. During a split, restore points
 * therefore pause until each new group has a snapshot. It reuses the objects of its parent.
 *
 * <p>A restore point has two times. Users select it by the wall clock, and it expires by the
 * guarded clock. The two can differ by hours, for example after a virtual machine was suspended.
 */
final class ConsistentCuts {
  private static final long MIN_HOLD_MS = 50;
  private static final long MAX_HOLD_MS = 800;

  private final Participants participants;

  /** Doubles after each failure, so that a slow network does not prevent all cuts. */
  private long holdMs = MIN_HOLD_MS;

  ConsistentCuts(Participants participants) {
    this.participants = participants;
  }

  /** Returns the committed position of group k at index k, or fails if a check does. */
  List<Position> take(List<Participants.Leader> leaders) throws IOException {
    Map<Integer, List<Integer>> groupsByNode = new TreeMap<>();
    for (Participants.Leader leader : leaders) {
      groupsByNode
          .computeIfAbsent(leader.node(), _ -> new ArrayList<>())
          .add(leader.report().group());
    }
    if (groupsByNode.keySet().equals(Set.of(Participants.LOCAL))) {
      List<Position> undelayed = attempt(groupsByNode, 0);
      if (undelayed.size() == leaders.size()) {
        return undelayed;
      }
    }
    List<Position> cut = attempt(groupsByNode, holdMs);
    if (cut.size() < leaders.size()) {
      holdMs = Math.min(MAX_HOLD_MS, 2 * holdMs);
      throw BackupException.retriable(
          "no consistent cut was found, because a leader changed or a node responded too slowly");
    }
    holdMs = Math.max(MIN_HOLD_MS, holdMs / 2);
    return cut;
  }

  /** Delays proposals for at most the timeout, and returns the positions that pass both checks. */
  private List<Position> attempt(Map<Integer, List<Integer>> groupsByNode, long timeoutMs)
      throws IOException {
    List<Integer> nodes = List.copyOf(groupsByNode.keySet());
    UUID id = UUID.randomUUID();
    UUID cluster = participants.cluster();

    // If a call fails, the other nodes' holds expire.
    List<Positions> held =
        ParallelIo.map(
            nodes,
            nodes.size(),
            node ->
                participants.call(
                    node,
                    new Hold(cluster, id, timeoutMs, groupsByNode.getOrDefault(node, List.of()))));
    List<Positions> confirmed =
        ParallelIo.map(
            nodes,
            nodes.size(),
            node ->
                participants.call(
                    node, new Release(cluster, id, held.get(nodes.indexOf(node)).positions())));

    return confirmed.stream()
        .flatMap(response -> response.positions().stream())
        .sorted(Comparator.comparingInt(Position::group))
        .toList();
  }
}
