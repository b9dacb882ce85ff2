package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.directory.identity.NodeIncarnations.IncarnationMark;
import java.io.IOException;
import java.time.Duration;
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
 * Tracks the incarnation of each node, to fence a process that was started from a stale or cloned
 * data directory. An incarnation is one run of a node's process. A mark identifies an incarnation
 * and its heartbeat count. Not thread-safe.
 *
 * <p>Invariant: {@link #update} returns a new mark of this node only after persisting it.
 * Incarnations of peers are also persisted first, but are admitted even if the write fails, so that
 * a full disk does not fence healthy nodes.
 */
final class IncarnationTracker {
  private static final Logger LOG = LoggerFactory.getLogger(IncarnationTracker.class);
  static final long HEARTBEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Maximum time to wait for a third node's report before admitting a new incarnation. */
  static final long ADMISSION_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final Duration ADMISSION_CHECK_INTERVAL = Duration.ofMillis(250);

  private final NodeFiles files;

  /** When each currently responding incarnation was first seen, by incarnation id. */
  private final Map<UUID, Long> firstSeenNanos = new HashMap<>();

  /** Stale incarnations that are currently responding and have already been logged. */
  private final Set<UUID> loggedStaleIds = new HashSet<>();

  private boolean isIncarnationPersisted;
  private boolean hasLoggedWriteFailure;
  private long lastHeartbeatNanos;

  /**
   * Creates a tracker.
   *
   * @param nowNanos time of the first {@link #update}, which persists this node's new incarnation
   */
  IncarnationTracker(NodeFiles files, long nowNanos) {
    this.files = files;
    this.lastHeartbeatNanos = nowNanos - HEARTBEAT_INTERVAL_NANOS;
  }

  /**
   * Merges the statuses into the node file, persists it if needed, and returns the updated file.
   *
   * @param recentStatuses the recent statuses from all addresses
   */
  NodeFile update(NodeFile localFile, List<NodeStatus> recentStatuses, long nowNanos) {
    NodeIncarnations previous = localFile.incarnations();
    if (previous.stale()) {
      return localFile;
    }
    // Replaced nodes can be a majority of the old members, so the fence must outlast the report.
    if (recentStatuses.stream().anyMatch(status -> status.reportsReplaced(localFile))) {
      return persistIfDue(localFile, previous.superseded(), nowNanos);
    }
    List<NodeStatus> statuses =
        recentStatuses.stream()
            .filter(status -> status.deploymentId().equals(localFile.deploymentId()))
            .filter(status -> localFile.nodes().contains(status.uuid()))
            .sorted(
                Comparator.comparing(
                    (NodeStatus status) -> status.incarnations().current(), IncarnationMark.ORDER))
            .toList()
            .reversed();
    trackLiveIncarnations(statuses, nowNanos);
    NodeIncarnations next =
        mergePeerObservations(previous, statuses).retainNodes(localFile.nodes());
    for (NodeStatus status : statuses) {
      if (!status.uuid().equals(localFile.uuid())
          && shouldAdmit(localFile, next, status, statuses, nowNanos)) {
        next = next.withObserved(status.incarnations().current());
      }
      next = next.compactedBy(status.incarnations());
    }
    return persistIfDue(localFile, next.stale() ? next : next.compactedBy(next), nowNanos);
  }

  /** Returns the time until {@link #update} is due even if no status changes. */
  Duration timeUntilUpdate(NodeFile localFile, long nowNanos) {
    NodeIncarnations incarnations = localFile.incarnations();
    if (incarnations.stale()) {
      return Duration.ofNanos(HEARTBEAT_INTERVAL_NANOS);
    }
    return incarnations.observedIncarnationIds().containsAll(firstSeenNanos.keySet())
        ? Duration.ofNanos(lastHeartbeatNanos + HEARTBEAT_INTERVAL_NANOS - nowNanos)
        : ADMISSION_CHECK_INTERVAL;
  }

  private void trackLiveIncarnations(List<NodeStatus> statuses, long nowNanos) {
    Set<UUID> liveIds = new HashSet<>();
    for (NodeStatus status : statuses) {
      UUID incarnationId = status.incarnations().current().incarnationId();
      liveIds.add(incarnationId);
      firstSeenNanos.putIfAbsent(incarnationId, nowNanos);
      if (status.incarnations().stale() && loggedStaleIds.add(incarnationId)) {
        LOG.warn(
            "fenced a node that runs from a stale data directory: id={} url={}",
            status.id(),
            status.url());
      }
    }
    firstSeenNanos.keySet().retainAll(liveIds);
    loggedStaleIds.retainAll(liveIds);
  }

  /** Adds the marks that peers have observed. Reports from stale nodes are ignored. */
  private static NodeIncarnations mergePeerObservations(
      NodeIncarnations local, List<NodeStatus> statuses) {
    NodeIncarnations next = local;
    for (NodeStatus status : statuses) {
      if (local.trusts(status.incarnations())) {
        for (IncarnationMark mark : status.incarnations().observed()) {
          next = next.withObserved(mark);
        }
      }
    }
    return next;
  }

  /**
   * Returns whether to admit the current incarnation of a peer.
   *
   * <p>Two clones of a node may start at the same time, and all other nodes must admit the same
   * one. The lowest-numbered of those nodes therefore decides, and the rest adopt its choice.
   * Without a report from a third node, this node decides after {@link #ADMISSION_WAIT_NANOS}.
   */
  private boolean shouldAdmit(
      NodeFile localFile,
      NodeIncarnations known,
      NodeStatus status,
      List<NodeStatus> statuses,
      long nowNanos) {
    UUID incarnationId = status.incarnations().current().incarnationId();
    if (!known.trusts(status.incarnations())) {
      return false;
    }
    Set<UUID> admittedIds = known.observedIncarnationIds();
    if (admittedIds.contains(incarnationId)) {
      return true;
    }
    boolean hasHigherNumberedPeer = localFile.nodes().size() < 3;
    boolean hasLowerNumberedPeer = false;
    for (NodeStatus other : statuses) {
      if (!known.trusts(other.incarnations())) {
        continue;
      }
      if (other.uuid().equals(status.uuid())) {
        if (admittedIds.contains(other.incarnations().current().incarnationId())) {
          return false; // The directory was cloned from a node that is still running.
        }
      } else if (localFile.nodes().indexOf(other.uuid()) + 1 > localFile.id()) {
        hasHigherNumberedPeer = true;
      } else if (!other.uuid().equals(localFile.uuid())) {
        hasLowerNumberedPeer = true;
      }
    }
    return (hasHigherNumberedPeer && !hasLowerNumberedPeer)
        || nowNanos - firstSeenNanos.get(incarnationId) >= ADMISSION_WAIT_NANOS;
  }

  /**
   * Writes the node file if a heartbeat is due, the admitted incarnations have changed, or this
   * node has turned out to be stale.
   */
  private NodeFile persistIfDue(NodeFile localFile, NodeIncarnations next, long nowNanos) {
    NodeFile unmarked = localFile.withIncarnations(next);
    boolean isHeartbeatDue =
        nowNanos - lastHeartbeatNanos >= HEARTBEAT_INTERVAL_NANOS && !next.stale();
    if (!isHeartbeatDue
        && !next.stale()
        && next.observedIncarnationIds()
            .equals(localFile.incarnations().observedIncarnationIds())) {
      return unmarked;
    }
    NodeFile marked = unmarked;
    if (isHeartbeatDue) {
      lastHeartbeatNanos = nowNanos;
      marked =
          localFile.withIncarnations(
              isIncarnationPersisted ? next.nextHeartbeat() : next.nextIncarnation());
    }
    try {
      files.write(marked);
      isIncarnationPersisted |= isHeartbeatDue;
      hasLoggedWriteFailure = false;
      return marked;
    } catch (IOException e) {
      if (!hasLoggedWriteFailure) {
        LOG.warn(
            "failed to persist node incarnations, stale nodes may go undetected: {}", e.toString());
      }
      hasLoggedWriteFailure = true;
      return unmarked;
    }
  }
}
