package io.ottla.platform.concurrent;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A proof that many threads need, each one younger than its request. One attempt runs at a time,
 * and serves all who came before it began. Thread-safe; the monitor guards all fields.
 */
public final class ReadBarrier {
  private final BooleanSupplier attempt;
  private OptionalLong provenNanos = OptionalLong.empty();
  private @Nullable CompletableFuture<Boolean> running;

  /**
   * @param attempt must end in a bounded time; runs on a virtual thread of its own
   */
  public ReadBarrier(BooleanSupplier attempt) {
    this.attempt = attempt;
  }

  /**
   * Waits for an attempt that began at this {@link System#nanoTime} or later. Returns false as soon
   * as one fails.
   */
  public boolean await(long sinceNanos) {
    for (var next = pending(sinceNanos); next != null; next = pending(sinceNanos)) {
      if (!next.join()) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether there is such a proof. If not, it begins an attempt. Never blocks. */
  public boolean hasOrBegins(long sinceNanos) {
    return pending(sinceNanos) == null;
  }

  private synchronized @Nullable CompletableFuture<Boolean> pending(long sinceNanos) {
    if (provenNanos.isPresent() && provenNanos.getAsLong() - sinceNanos >= 0) {
      return null;
    }
    if (running == null) {
      running = CompletableFuture.supplyAsync(this::run, Thread::startVirtualThread);
    }
    return running;
  }

  private boolean run() {
    long begunNanos = System.nanoTime();
    boolean isProven = false;
    try {
      isProven = attempt.getAsBoolean();
      return isProven;
    } finally {
      synchronized (this) {
        provenNanos = isProven ? OptionalLong.of(begunNanos) : provenNanos;
        running = null;
      }
    }
  }
}
