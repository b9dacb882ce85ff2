package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupRequest.EntryRange;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.time.GuardedClock;
import io.ottla.storage.bucket.Content;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;

/**
 * Slows a node's snapshot uploads down while its WAL upload is late, so that they use only the
 * bandwidth that the WAL leaves. Thread-safe. Only reads of paced content block.
 */
final class WalPriority {
  /** Until then snapshots keep their share, so that a slow round trip does not starve them. */
  private static final Duration LATE_AFTER = Duration.ofSeconds(5);

  /** The longest pause of one read. A store closes a connection that is silent for much longer. */
  private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

  /** The most that a read returns after such a pause, whatever the size of the store's buffer. */
  private static final int TRICKLE_BYTES = 4096;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final GuardedClock clock;

  // Guarded by the monitor.
  private List<EntryRange> lastRanges = List.of();
  private long startMs;
  private int runningUploads;

  WalPriority(GuardedClock clock) {
    this.clock = clock;
  }

  /**
   * Runs an upload of the WAL. The parts of a backlog end at the same indexes, and count as one.
   */
  <T> T upload(List<EntryRange> ranges, ParallelIo.IoFunction<List<EntryRange>, T> upload)
      throws IOException {
    onStarted(ranges);
    try {
      return upload.apply(ranges);
    } finally {
      onEnded();
    }
  }

  private synchronized void onStarted(List<EntryRange> ranges) {
    boolean isContinuation =
        ranges.stream()
            .anyMatch(range ->
                lastRanges.stream()
                    .anyMatch(last ->
                        last.group() == range.group() && last.lastIndex() == range.lastIndex()));
    if (!isContinuation) {
      startMs = clock.millis();
    }
    lastRanges = ranges;
    runningUploads++;
  }

  private synchronized void onEnded() {
    runningUploads--;
  }

  private synchronized boolean isLate() {
    return runningUploads > 0 && clock.millis() - startMs > LATE_AFTER.toMillis();
  }

  /** Returns the same content, with a pause before each read while the WAL is late. */
  Content pace(Content content) {
    return new Content(content.sizeBytes(), () -> new PacedStream(content.open()));
  }

  /** Paces only bulk reads, because {@link Content#open} makes no others. */
  private final class PacedStream extends FilterInputStream {
    PacedStream(InputStream source) {
      super(source);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      long endMs = clock.millis() + MAX_PAUSE.toMillis();
      try {
        while (isLate() && clock.millis() < endMs) {
          Thread.sleep(POLL_INTERVAL);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the WAL");
      }
      return super.read(target, offset, isLate() ? Math.min(length, TRICKLE_BYTES) : length);
    }
  }
}
