package io.ottla.cluster.node.membership;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Tracks when this node last confirmed that its {@link DeploymentView} is current. Thread-safe; no
 * method blocks.
 *
 * <p>A view is <em>confirmed</em> when no reachable node has a newer one, and the reachable nodes
 * include the controller or are at least half of all nodes. Confirmation therefore needs no
 * controller quorum. A node that reaches none of its peers confirms nothing.
 *
 * <p>Invariant: a confirmed view includes every change that a majority of the nodes had persisted
 * when they reported their statuses, because any half of the nodes overlaps with any majority. The
 * exception is a deposed controller, until it steps down after an election timeout.
 */
public final class ViewFreshness {
  /** The age at which a view is stale. It is long enough for the election of a controller. */
  static final Duration STALE_AFTER = Duration.ofSeconds(5);

  /** How long the first confirmation may take without a warning, while the peers start too. */
  private static final Duration STARTUP_GRACE = Duration.ofSeconds(30);

  private final LongSupplier nanoTime;
  private final long createdNanos;

  /** When the latest received view was last confirmed. */
  private volatile OptionalLong confirmedNanos = OptionalLong.empty();

  /** When the persisted view was last confirmed. */
  private volatile OptionalLong persistedConfirmedNanos = OptionalLong.empty();

  /**
   * What a reachable node reports.
   *
   * @param viewIndex the index of its persisted view, or -1 if it has none
   */
  record Report(long viewIndex, boolean isController) {}

  ViewFreshness(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.createdNanos = nanoTime.getAsLong();
  }

  /**
   * Confirms the local view if the reports allow it.
   *
   * @param reports one for each reachable node, including this one
   * @param reportedNanos the time at which the reports were read
   * @param nodeCount the number of nodes in the deployment
   * @param latestIndex the index of the latest view that this node has received
   * @param persistedIndex the index of the latest view that this node has persisted
   */
  synchronized void update(
      Collection<Report> reports,
      long reportedNanos,
      int nodeCount,
      long latestIndex,
      long persistedIndex) {
    // A node that is starting has not loaded its view yet, which may be newer than ours.
    List<Report> loaded =
        reports.stream().filter(report -> report.viewIndex() >= 0 || latestIndex < 0).toList();
    boolean hasController = loaded.size() > 1 && loaded.stream().anyMatch(Report::isController);
    if (!hasController && !canConfirmWithoutController(loaded.size(), nodeCount)) {
      return;
    }
    long newestIndex = loaded.stream().mapToLong(Report::viewIndex).max().orElse(Long.MAX_VALUE);
    if (latestIndex >= newestIndex) {
      confirmedNanos = later(confirmedNanos, reportedNanos);
    }
    if (persistedIndex >= newestIndex) {
      persistedConfirmedNanos = later(persistedConfirmedNanos, reportedNanos);
    }
  }

  /** Returns whether this many nodes, which reach each other, can confirm their views. */
  static boolean canConfirmWithoutController(long connectedCount, int nodeCount) {
    boolean hasPeer = connectedCount > 1 || nodeCount == 1;
    return hasPeer && 2 * connectedCount >= nodeCount;
  }

  private static OptionalLong later(OptionalLong previous, long nanos) {
    return previous.isPresent() && previous.getAsLong() - nanos > 0
        ? previous
        : OptionalLong.of(nanos);
  }

  /** Returns whether the latest received view was confirmed within the given time. */
  public boolean isConfirmedWithin(Duration maxAge) {
    return isWithin(confirmedNanos, maxAge);
  }

  /** Returns whether no view was confirmed in the last five seconds. */
  public boolean isIsolated() {
    return !isConfirmedWithin(STALE_AFTER);
  }

  /** Returns why the view that this node acts on is stale, or empty if it is not. */
  public Optional<String> staleReason() {
    if (isIsolated()) {
      return Optional.of(
          "this node is isolated: it cannot confirm its view of the deployment with the"
              + " controller, or with half of the nodes");
    }
    return isWithin(persistedConfirmedNanos, STALE_AFTER)
        ? Optional.empty()
        : Optional.of(
            "this node's view of the deployment is stale, because it has not yet written a newer"
                + " one: if this lasts, check the disk of its first data directory");
  }

  /** Like {@link #staleReason}, but empty during startup, when every view is unconfirmed. */
  Optional<String> warning() {
    Duration limit = persistedConfirmedNanos.isPresent() ? STALE_AFTER : STARTUP_GRACE;
    return age().compareTo(limit) > 0 ? staleReason() : Optional.empty();
  }

  /** Returns the time since the persisted view was confirmed, or since startup if it never was. */
  public Duration age() {
    long sinceNanos = persistedConfirmedNanos.orElse(createdNanos);
    return Duration.ofNanos(nanoTime.getAsLong() - sinceNanos);
  }

  /** Like {@link #age}, but for the latest received view, whether or not it is persisted. */
  public Duration timeSinceConfirmation() {
    return Duration.ofNanos(nanoTime.getAsLong() - confirmedNanos.orElse(createdNanos));
  }

  private boolean isWithin(OptionalLong nanos, Duration maxAge) {
    return nanos.isPresent() && nanoTime.getAsLong() - nanos.getAsLong() <= maxAge.toNanos();
  }
}
