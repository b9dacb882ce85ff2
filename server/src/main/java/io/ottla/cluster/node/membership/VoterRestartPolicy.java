package io.ottla.cluster.node.membership;

import io.ottla.cluster.node.membership.DeploymentGroup.LocalVoter;
import io.ottla.platform.disk.ResourceExhaustion;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a failed voter is restarted: with exponential backoff, never while its disk is full,
 * and never after a failed fsync. Thread-safe; the monitor guards all writes.
 */
final class VoterRestartPolicy {
  private static final Logger LOG = LoggerFactory.getLogger(VoterRestartPolicy.class);
  private static final long INITIAL_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(30).toNanos();
  private static final long BACKOFF_RESET_NANOS = Duration.ofMinutes(2).toNanos();

  private final BooleanSupplier isDiskFull;
  private final LongSupplier nanoTime;
  private volatile @Nullable Failure lastFailure;

  private record Failure(LocalVoter voter, long atNanos, long backoffNanos, boolean isPermanent) {}

  VoterRestartPolicy(BooleanSupplier isDiskFull, LongSupplier nanoTime) {
    this.isDiskFull = isDiskFull;
    this.nanoTime = nanoTime;
  }

  /** Records and logs that a voter has failed, or could not be started. */
  void onFailure(LocalVoter voter, String reason, @Nullable Throwable cause) {
    boolean isFsyncFailure = cause != null && ResourceExhaustion.isFsyncFailure(cause);
    Failure failure = recordFailure(voter, isFsyncFailure);
    LOG.error(
        "controller quorum voter failed: reason={} error={}; {}",
        reason,
        String.valueOf(cause),
        failure.isPermanent()
            ? "check its disk, then restart this node"
            : "it restarts automatically if its disk has free space");
  }

  private synchronized Failure recordFailure(LocalVoter voter, boolean isFsyncFailure) {
    long nowNanos = nanoTime.getAsLong();
    Failure previous = lastFailureOf(voter);
    long backoffNanos =
        previous == null || nowNanos - previous.atNanos() > BACKOFF_RESET_NANOS
            ? INITIAL_BACKOFF_NANOS
            : Math.min(2 * previous.backoffNanos(), MAX_BACKOFF_NANOS);
    boolean isPermanent = isFsyncFailure || (previous != null && previous.isPermanent());
    Failure failure = new Failure(voter, nowNanos, backoffNanos, isPermanent);
    lastFailure = failure;
    return failure;
  }

  /** Returns whether a voter may be started now. Always true for one that has never failed. */
  boolean mayStart(LocalVoter voter) {
    Failure failure = lastFailureOf(voter);
    return failure == null
        || (!failure.isPermanent()
            && nanoTime.getAsLong() - failure.atNanos() >= failure.backoffNanos()
            && !isDiskFull.getAsBoolean());
  }

  private @Nullable Failure lastFailureOf(LocalVoter voter) {
    Failure failure = lastFailure;
    return failure != null && failure.voter().equals(voter) ? failure : null;
  }
}
