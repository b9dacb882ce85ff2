package io.ottla.service.admin.schema;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits how many submitted schemas are checked at once. Through references, a small request can
 * need megabytes, and a transitive check can take seconds. Thread-safe.
 *
 * <p>Invariant: an owner holds or awaits at most one of the two shared permits, so it cannot block
 * the others, however many requests it sends.
 */
final class CheckPermits {
  private final Duration timeout;
  private final Semaphore shared = new Semaphore(2, true);

  /** An entry exists as long as a request refers to its semaphore. */
  private final Cache<Owner, Semaphore> byOwner =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  CheckPermits(Duration timeout) {
    this.timeout = timeout;
  }

  /** Runs a check with a permit, or returns {@code OVERLOADED} if none becomes free in time. */
  <T> ServiceResult<T> call(Owner owner, Supplier<ServiceResult<T>> check) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Semaphore own = byOwner.get(owner, _ -> new Semaphore(1, true));
    return withPermit(own, deadlineNanos, () -> withPermit(shared, deadlineNanos, check));
  }

  private static <T> ServiceResult<T> withPermit(
      Semaphore permits, long deadlineNanos, Supplier<ServiceResult<T>> action) {
    try {
      if (!permits.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        return ServiceResult.rejected(ErrorCode.OVERLOADED, "too many schemas are being checked");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    }
    try {
      return action.get();
    } finally {
      permits.release();
    }
  }
}
