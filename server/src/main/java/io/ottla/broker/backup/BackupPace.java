package io.ottla.broker.backup;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Keeps the rate of a backup below a limit, on average over a second. Has one owner. */
final class BackupPace {
  private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

  private final long bytesPerSecond;
  private final CountDownLatch ended;
  private long sinceNanos = System.nanoTime();
  private long bytes;

  /**
   * Creates a pace.
   *
   * @param ended ends every wait
   */
  BackupPace(long bytesPerSecond, CountDownLatch ended) {
    this.bytesPerSecond = bytesPerSecond;
    this.ended = ended;
  }

  /**
   * Counts bytes, and waits if there were too many. Time in which less was read is not made up for.
   *
   * @throws InterruptedException if the backup was ended
   */
  void took(long more) throws InterruptedException {
    bytes += more;
    long dueNanos = (long) ((double) bytes / (double) bytesPerSecond * (double) NANOS_PER_SECOND);
    long earlyNanos = dueNanos - (System.nanoTime() - sinceNanos);
    if (ended.await(Math.max(0, earlyNanos), TimeUnit.NANOSECONDS)) {
      throw new InterruptedException("the backup was ended");
    }
    if (System.nanoTime() - sinceNanos >= NANOS_PER_SECOND) {
      sinceNanos = System.nanoTime();
      bytes = 0;
    }
  }
}
