package io.ottla.http.wire.connection;

import java.time.Duration;

/**
 * Measures how long the server has waited for a client to transfer the current 64 KiB in one
 * direction. Time in which the server does not wait for the client is not counted. Thread-safe.
 */
public final class StallTimer {
  private static final int CHUNK_BYTES = 64 * 1024;

  private boolean waiting;
  private long waitStartNanos;
  private long waitedNanos;
  private int transferredBytes;

  /** Records that the server begins to wait for the client. */
  public synchronized void beginWait() {
    waiting = true;
    waitStartNanos = System.nanoTime();
  }

  /** Records the end of the wait that {@link #beginWait} began. */
  public synchronized void endWait() {
    waiting = false;
    waitedNanos += System.nanoTime() - waitStartNanos;
  }

  /** Records transferred bytes, and restarts the measurement once they complete a chunk. */
  public synchronized void recordProgress(int bytes) {
    transferredBytes += bytes;
    if (transferredBytes >= CHUNK_BYTES) {
      transferredBytes = 0;
      waitedNanos = 0;
    }
  }

  /** Returns the time waited for the current chunk, or zero if the server is not waiting now. */
  synchronized Duration stalledTime() {
    return waiting
        ? Duration.ofNanos(Math.max(1, waitedNanos + System.nanoTime() - waitStartNanos))
        : Duration.ZERO;
  }
}
