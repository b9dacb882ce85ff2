package io.ottla.cluster.api;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.partition.PartitionId;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Retries requests that fail because there is no leader. Such a request has had no effect, and an
 * election normally completes within two seconds. Requests that must be handled by another node are
 * not retried. Stateless.
 */
public final class LeaderRetry {
  /**
   * The delay between attempts doubles up to this. A leadership change ends it early, whereas a new
   * queue, or a coordinator that is waiting for a proposal's outcome, has to be polled.
   */
  private static final long MAX_BACKOFF_MS = 20;

  /**
   * A nonexistent partition, whose waiters are woken by leadership changes but never by appends.
   */
  private static final PartitionId SENTINEL_PARTITION = new PartitionId(new UUID(0, 0), 0);

  private LeaderRetry() {}

  /**
   * Runs the request, retrying for up to {@link ServingCluster#leaderTimeout} while it fails with
   * {@code NO_LEADER}.
   *
   * @throws ServiceException the rejection of the last attempt
   */
  public static <T> T call(ServingCluster cluster, Supplier<T> request) {
    try {
      return request.get();
    } catch (ServiceException e) {
      if (!isLeaderUnavailable(e.error())) {
        throw e;
      }
    }
    return retry(cluster, request, LeaderRetry::isLeaderUnavailable, System.nanoTime());
  }

  /** Like {@link #call}, for a request without a result. */
  public static void run(ServingCluster cluster, Runnable request) {
    call(
        cluster,
        () -> {
          request.run();
          return true;
        });
  }

  /**
   * Runs a multi-step coordinator request, retrying while it fails with {@code NO_LEADER} or {@code
   * COORDINATOR_CHANGED}. The timeout includes the first attempt, so a request that has already
   * timed out waiting for a leader is not retried.
   *
   * @param request the request, which must be safe to retry after any of its steps
   * @param mayRetry evaluated after each such error; returns false to stop retrying
   * @throws ServiceException the rejection of the last attempt
   */
  public static <T> T callAcrossCoordinators(
      ServingCluster cluster, Supplier<T> request, BooleanSupplier mayRetry) {
    long startNanos = System.nanoTime();
    Predicate<ServiceError> shouldRetry =
        error ->
            (isLeaderUnavailable(error) || isLocalError(error, ErrorCode.COORDINATOR_CHANGED))
                && mayRetry.getAsBoolean();
    try {
      return request.get();
    } catch (ServiceException e) {
      if (!shouldRetry.test(e.error()) || !hasTimeLeft(cluster, startNanos)) {
        throw e;
      }
    }
    return retry(cluster, request, shouldRetry, startNanos);
  }

  private static <T> T retry(
      ServingCluster cluster,
      Supplier<T> request,
      Predicate<ServiceError> shouldRetry,
      long startNanos) {
    try (Waiter waiter = registerWaiter(cluster)) {
      for (long backoffMs = 1; ; backoffMs = Math.min(2 * backoffMs, MAX_BACKOFF_MS)) {
        try {
          return request.get();
        } catch (ServiceException e) {
          if (!shouldRetry.test(e.error())
              || !hasTimeLeft(cluster, startNanos)
              || !backOff(waiter, backoffMs)) {
            throw e;
          }
        }
      }
    }
  }

  private static boolean hasTimeLeft(ServingCluster cluster, long startNanos) {
    return System.nanoTime() - startNanos < cluster.leaderTimeout().toNanos();
  }

  /** Pauses before the next attempt. Returns false if the thread was interrupted. */
  private static boolean backOff(Waiter waiter, long delayMs) {
    try {
      waiter.await(TimeUnit.MILLISECONDS.toNanos(delayMs));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Registers a waiter that is woken by leadership changes. The caller must close it. */
  public static Waiter registerWaiter(ServingCluster cluster) {
    return cluster.waiters().register(List.of(SENTINEL_PARTITION));
  }

  /** A failed call counts too, because its target may have been a leader that has just stopped. */
  private static boolean isLeaderUnavailable(ServiceError error) {
    return isLocalError(error, ErrorCode.NO_LEADER)
        || isLocalError(error, ErrorCode.NODE_CALL_FAILED);
  }

  private static boolean isLocalError(ServiceError error, ErrorCode code) {
    return error.code() == code && !error.requiresForwarding();
  }
}
