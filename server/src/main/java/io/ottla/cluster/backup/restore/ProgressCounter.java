package io.ottla.cluster.backup.restore;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes of one phase. Thread-safe. */
final class ProgressCounter {

  private final AtomicLong doneBytes = new AtomicLong();
  private final RestoreProgress progress;
  private final String phase;
  private final long totalBytes;

  ProgressCounter(RestoreProgress progress, String phase, long totalBytes) {
    this.progress = progress;
    this.phase = phase;
    this.totalBytes = totalBytes;
  }

  void add(long bytes) {
    progress.report(phase, Math.min(doneBytes.addAndGet(bytes), totalBytes), totalBytes);
  }

  void finish() {
    progress.report(phase, totalBytes, totalBytes);
  }
}
