package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.runtime.RestoreTracker.Progress;
import io.ottla.state.metadata.RestoreRecord;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Asks the node of a restore for its progress. Thread-safe.
 *
 * <p>Invariant: every restore ends. If its node no longer runs it, the controller or the restarted
 * server ends it: a committed one succeeds once its cluster is ready, and any other fails.
 */
public final class RestoreMonitor {
  /** How long the node of a restore may be unreachable before the restore is ended without it. */
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(30);

  private final Deployment deployment;
  private final ClusterRegistry registry;
  private final RestoreTracker tracker;

  /** When {@link #endIfInterrupted} last had no reason to doubt the node of a restore. */
  private volatile long confirmedNanos = System.nanoTime();

  @JsonTypeName("query_restore")
  record QueryRestore(UUID id) implements PeerQueries.NodeQuery<Progress> {}

  RestoreMonitor(Deployment deployment, ClusterRegistry registry, RestoreTracker tracker) {
    this.deployment = deployment;
    this.registry = registry;
    this.tracker = tracker;
  }

  /** Serves the queries of other nodes. */
  void start() {
    deployment
        .peerQueries()
        .registerHandler(QueryRestore.class, query -> tracker.localProgress(query.id()));
  }

  /** Returns the progress of a restore that has not ended. May block for its node. */
  public Progress progressOf(RestoreRecord record) {
    return query(record)
        .orElseGet(() -> new Progress(false, "waiting for node " + record.node(), 0, 0));
  }

  /**
   * Ends the restore that no node runs any more, if there is one. Blocks for its node and its
   * cluster. Calls must not overlap.
   */
  void endIfInterrupted() {
    RestoreRecord record = registry.restores().unfinished().orElse(null);
    boolean isController = deployment.nodes().map(n -> n.quorum().isController()).orElse(true);
    if (record == null || !isController) {
      confirmedNanos = System.nanoTime();
      return;
    }
    Optional<Progress> progress = query(record);
    if (progress.filter(Progress::isRunning).isPresent()) {
      confirmedNanos = System.nanoTime();
    } else if (progress.isPresent()
        || System.nanoTime() - confirmedNanos > NODE_TIMEOUT.toNanos()) {
      var _ = tracker.tryToEnd(record, RestoreTracker.INTERRUPTED);
    }
  }

  /** Returns empty if the node does not respond. */
  private Optional<Progress> query(RestoreRecord record) {
    return record.node() == tracker.nodeId()
        ? Optional.of(tracker.localProgress(record.id()))
        : deployment.peerQueries().query(record.node(), new QueryRestore(record.id()));
  }
}
