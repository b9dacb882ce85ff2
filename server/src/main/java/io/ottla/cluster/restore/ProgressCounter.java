package io.ottla.cluster.restore;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes of one phase. Thread-safe, but reports only on the thread that created it. */
final class ProgressCounter {
  private final Thread owner = Thread.currentThread();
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
    long sumBytes = doneBytes.addAndGet(bytes);
    if (Thread.currentThread().equals(owner)) {
      progress.report(phase, Math.min(sumBytes, totalBytes), totalBytes);
    }
  }

  void finish() {
    progress.report(phase, totalBytes, totalBytes);
  }
}
