package io.ottla.platform.concurrent;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces concurrent freshness checks, like batched ReadIndex requests in Raft. One check runs at
 * a time, and a caller accepts only a check that started no earlier than its own request.
 * Thread-safe; the monitor guards all mutable fields.
 */
public final class ReadBarrier {
  private final BooleanSupplier check;
  private OptionalLong confirmedNanos = OptionalLong.empty();
  private @Nullable CompletableFuture<Boolean> inFlight;

  /**
   * Creates a barrier.
   *
   * @param check returns true on success; runs on its own virtual thread, and must finish in
   *     bounded time
   */
  public ReadBarrier(BooleanSupplier check) {
    this.check = check;
  }

  /**
   * Blocks until a check that started at or after the given time has succeeded.
   *
   * @param sinceNanos a {@link System#nanoTime} reading
   * @return false as soon as any awaited check fails
   */
  public boolean await(long sinceNanos) {
    for (var next = pendingCheck(sinceNanos); next != null; next = pendingCheck(sinceNanos)) {
      if (!next.join()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether a check that started at or after {@code sinceNanos} has succeeded. If not,
   * starts a check unless one is in flight. Does not block.
   */
  public boolean isConfirmedOrStart(long sinceNanos) {
    return pendingCheck(sinceNanos) == null;
  }

  private synchronized @Nullable CompletableFuture<Boolean> pendingCheck(long sinceNanos) {
    if (confirmedNanos.isPresent() && confirmedNanos.getAsLong() - sinceNanos >= 0) {
      return null;
    }
    if (inFlight == null) {
      inFlight = CompletableFuture.supplyAsync(this::runCheck, Thread::startVirtualThread);
    }
    return inFlight;
  }

  private boolean runCheck() {
    long startNanos = System.nanoTime();
    boolean isConfirmed = false;
    try {
      isConfirmed = check.getAsBoolean();
      return isConfirmed;
    } finally {
      synchronized (this) {
        confirmedNanos = isConfirmed ? OptionalLong.of(startNanos) : confirmedNanos;
        inFlight = null;
      }
    }
  }
}
