package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.directory.identity.NodeIncarnations.StartMark;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks this node's starts, and decides with which start of each other node it works (decision
 * 0036). One owner at a time.
 *
 * <p>Always true: a mark of this node is in a step's result only if it is durable. Another node's
 * start is durable there, too, unless the disk refuses it: a full disk shuts nobody out.
 */
final class IncarnationTracker {
  private static final Logger LOG = LoggerFactory.getLogger(IncarnationTracker.class);
  static final long BEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The longest time for which a new start waits for what the third node says of it. */
  static final long HEARING_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final NodeFiles files;

  /** When each start was first heard of that answers now. */
  private final Map<UUID, Long> heardNanos = new HashMap<>();

  /** The outdated starts that answer now, and that the log has named. */
  private final Set<UUID> named = new HashSet<>();

  private boolean hasStarted;
  private boolean isDiskRefusing;
  private long beatNanos;

  /**
   * @param nowNanos the time of the first step, which marks this start
   */
  IncarnationTracker(NodeFiles files, long nowNanos) {
    this.files = files;
    this.beatNanos = nowNanos - BEAT_NANOS;
  }

  /**
   * Takes a step with what the nodes say, and returns this node's file.
   *
   * @param heard the recent answers from all addresses
   */
  NodeFile step(NodeFile own, List<NodeStatus> heard, long nowNanos) {
    NodeIncarnations before = own.starts();
    if (before.outdated()) {
      return own;
    }
    List<NodeStatus> words =
        heard.stream()
            .filter(word -> word.deploymentId().equals(own.deploymentId()))
            .filter(word -> own.nodes().contains(word.uuid()))
            .sorted(Comparator.comparing((NodeStatus word) -> word.starts().now(), StartMark.ORDER))
            .toList()
            .reversed();
    remember(words, nowNanos);
    NodeIncarnations next = withHearsay(before, words).ofOnly(own.nodes());
    for (NodeStatus word : words) {
      if (!word.uuid().equals(own.uuid()) && mayTakePart(own, next, word, words, nowNanos)) {
        next = next.seeing(word.starts().now());
      }
      next = next.shortenedBy(word.starts());
    }
    return written(own, next.outdated() ? next : next.shortenedBy(next), nowNanos);
  }

  private void remember(List<NodeStatus> words, long nowNanos) {
    Set<UUID> runs = new HashSet<>();
    for (NodeStatus word : words) {
      UUID run = word.starts().now().run();
      runs.add(run);
      heardNanos.putIfAbsent(run, nowNanos);
      if (word.starts().outdated() && named.add(run)) {
        LOG.warn(
            "an older copy of a node runs, and is refused: id={} url={}", word.id(), word.url());
      }
    }
    heardNanos.keySet().retainAll(runs);
    named.retainAll(runs);
  }

  /** Adds what the other nodes have seen. An outdated node is no witness. */
  private static NodeIncarnations withHearsay(NodeIncarnations own, List<NodeStatus> words) {
    NodeIncarnations next = own;
    for (NodeStatus word : words) {
      if (own.trusts(word.starts())) {
        for (StartMark mark : word.starts().seen()) {
          next = next.seeing(mark);
        }
      }
    }
    return next;
  }

  /**
   * Returns whether another node may take part with the start that it has now. Two copies may start
   * at once, and all other nodes must take the same. So the one with the lowest number chooses, and
   * the others follow it. Without a word of a third node, this one chooses after a while.
   */
  private boolean mayTakePart(
      NodeFile own,
      NodeIncarnations known,
      NodeStatus word,
      List<NodeStatus> words,
      long nowNanos) {
    UUID run = word.starts().now().run();
    if (!known.trusts(word.starts())) {
      return false;
    }
    Set<UUID> seenRuns = known.seenRuns();
    if (seenRuns.contains(run)) {
      return true;
    }
    boolean chooses = own.nodes().size() < 3;
    boolean follows = false;
    for (NodeStatus other : words) {
      if (!known.trusts(other.starts())) {
        continue;
      }
      if (other.uuid().equals(word.uuid())) {
        if (seenRuns.contains(other.starts().now().run())) {
          return false; // the directory was copied from a node that still runs
        }
      } else if (own.nodes().indexOf(other.uuid()) + 1 > own.id()) {
        chooses = true;
      } else if (!other.uuid().equals(own.uuid())) {
        follows = true;
      }
    }
    return (chooses && !follows) || nowNanos - heardNanos.get(run) >= HEARING_NANOS;
  }

  /** Writes the file if a beat is due, or if other starts count from now on. */
  private NodeFile written(NodeFile own, NodeIncarnations next, long nowNanos) {
    NodeFile unmarked = own.with(next);
    boolean isBeat = nowNanos - beatNanos >= BEAT_NANOS && !next.outdated();
    if (!isBeat && !next.outdated() && next.seenRuns().equals(own.starts().seenRuns())) {
      return unmarked;
    }
    NodeFile marked = unmarked;
    if (isBeat) {
      beatNanos = nowNanos;
      marked = own.with(hasStarted ? next.beaten() : next.started());
    }
    try {
      files.write(marked);
      hasStarted |= isBeat;
      isDiskRefusing = false;
      return marked;
    } catch (IOException e) {
      if (!isDiskRefusing) {
        LOG.warn("starts of nodes cannot be noted, so older copies may pass: {}", e.toString());
      }
      isDiskRefusing = true;
      return unmarked;
    }
  }
}
