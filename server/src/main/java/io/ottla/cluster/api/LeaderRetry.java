package io.ottla.cluster.api;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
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
   * The delay between attempts. A leadership change ends it early, whereas a coordinator that is
   * waiting for a proposal's outcome has to be polled.
   */
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

  /**
   * A nonexistent partition, whose waiters are woken by leadership changes but never by appends.
   */
  private static final PartitionId SENTINEL_PARTITION = new PartitionId(new UUID(0, 0), 0);

  private LeaderRetry() {}

  /**
   * Runs the request, retrying for up to {@link ServingCluster#leaderTimeout} while it fails with
   * {@code NO_LEADER}.
   *
   * @return the result of the last attempt
   */
  public static <T> ServiceResult<T> call(
      ServingCluster cluster, Supplier<ServiceResult<T>> request) {
    ServiceResult<T> result = request.get();
    return isLeaderUnavailable(result)
        ? retry(cluster, request, LeaderRetry::isLeaderUnavailable, System.nanoTime())
        : result;
  }

  /**
   * Runs a multi-step coordinator request, retrying while it fails with {@code NO_LEADER} or {@code
   * COORDINATOR_CHANGED}. The timeout includes the first attempt, so a request that has already
   * timed out waiting for a leader is not retried.
   *
   * @param request the request, which must be safe to retry after any of its steps
   * @param mayRetry evaluated after each such error; returns false to stop retrying
   * @return the result of the last attempt
   */
  public static <T> ServiceResult<T> callAcrossCoordinators(
      ServingCluster cluster, Supplier<ServiceResult<T>> request, BooleanSupplier mayRetry) {
    long startNanos = System.nanoTime();
    Predicate<ServiceResult<T>> shouldRetry =
        last ->
            (isLeaderUnavailable(last) || isLocalError(last, ErrorCode.COORDINATOR_CHANGED))
                && mayRetry.getAsBoolean();
    ServiceResult<T> result = request.get();
    return shouldRetry.test(result) && hasTimeLeft(cluster, startNanos)
        ? retry(cluster, request, shouldRetry, startNanos)
        : result;
  }

  private static <T> ServiceResult<T> retry(
      ServingCluster cluster,
      Supplier<ServiceResult<T>> request,
      Predicate<ServiceResult<T>> shouldRetry,
      long startNanos) {
    try (Waiter waiter = registerWaiter(cluster)) {
      ServiceResult<T> result = request.get();
      while (shouldRetry.test(result) && hasTimeLeft(cluster, startNanos) && backOff(waiter)) {
        result = request.get();
      }
      return result;
    }
  }

  private static boolean hasTimeLeft(ServingCluster cluster, long startNanos) {
    return System.nanoTime() - startNanos < cluster.leaderTimeout().toNanos();
  }

  /** Pauses before the next attempt. Returns false if the thread was interrupted. */
  private static boolean backOff(Waiter waiter) {
    try {
      waiter.await(RETRY_BACKOFF.toNanos());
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
  private static boolean isLeaderUnavailable(ServiceResult<?> result) {
    return isLocalError(result, ErrorCode.NO_LEADER)
        || isLocalError(result, ErrorCode.NODE_CALL_FAILED);
  }

  private static boolean isLocalError(ServiceResult<?> result, ErrorCode code) {
    return result instanceof ServiceResult.Rejected<?>(ServiceError error)
        && error.code() == code
        && !error.requiresForwarding();
  }
}
