package io.ottla.replication.rebuild;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Decides when the failures of a rebuild are logged as an error: once they have lasted ten seconds
 * without progress, and then once a minute. Not thread-safe.
 */
final class RebuildErrorTimer {
  private static final long DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(60);

  private OptionalLong dueNanos = OptionalLong.empty();
  private long minRemainingBytes = Long.MAX_VALUE;

  /** Records the bytes left to copy. Repeating the work of an earlier attempt is not progress. */
  void onProgress(long remainingBytes) {
    if (remainingBytes < minRemainingBytes) {
      minRemainingBytes = remainingBytes;
      dueNanos = OptionalLong.empty();
    }
  }

  /** Records a failure, and returns whether to log it as an error. */
  boolean onFailure(long nowNanos) {
    if (dueNanos.isEmpty()) {
      dueNanos = OptionalLong.of(nowNanos + DELAY_NANOS);
    }
    boolean isDue = nowNanos - dueNanos.getAsLong() >= 0;
    if (isDue) {
      dueNanos = OptionalLong.of(nowNanos + INTERVAL_NANOS);
    }
    return isDue;
  }
}
