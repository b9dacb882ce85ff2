package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupException.Failure;
import java.time.Duration;
import java.util.Optional;

/**
 * Delays the retries of a failing upload, because each attempt reads much data and may leave
 * orphaned objects. The delay equals the time since the first failure, up to one minute. Times are
 * readings of the cluster's clock. Not thread-safe.
 */
final class UploadBackoff {
  private static final Duration MAX_DELAY = Duration.ofMinutes(1);

  private Optional<Failure> failure = Optional.empty();
  private long firstFailureAtMs;
  private long retryAtMs;

  void onFailure(Failure latest, long nowMs) {
    if (failure.isEmpty()) {
      firstFailureAtMs = nowMs;
    }
    failure = Optional.of(latest);
    retryAtMs = nowMs + Math.min(nowMs - firstFailureAtMs, MAX_DELAY.toMillis());
  }

  void onSuccess() {
    failure = Optional.empty();
  }

  /** Returns the latest failure, unless an attempt has succeeded since. */
  Optional<Failure> failure() {
    return failure;
  }

  /** Returns the latest failure if it is too early for another attempt. */
  Optional<Failure> delayingFailure(long nowMs) {
    return failure.filter(_ -> nowMs < retryAtMs);
  }
}
