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
 * Repeats a request while its answer is that there is no leader. Such a request had no effect, and
 * a new leader comes within a second or two. A request that another node must answer is not
 * repeated. Stateless.
 */
public final class LeaderRetry {
  /** The longest wait: longer than an election, but shorter than clients wait for an answer. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /**
   * The pause between attempts. A change of leadership ends it early; a coordinator that waits for
   * an outcome does not.
   */
  private static final Duration LOOK_EVERY = Duration.ofMillis(20);

  /** The id of a partition that does not exist, so only changes of leadership wake its waiters. */
  private static final PartitionId NOBODY = new PartitionId(new UUID(0, 0), 0);

  private LeaderRetry() {}

  /**
   * Returns the first answer that is not {@code NO_LEADER}, or the last answer when the time is
   * over.
   */
  public static <T> ServiceResult<T> in(ServingCluster cluster, Supplier<ServiceResult<T>> ask) {
    ServiceResult<T> answer = ask.get();
    return isRefused(answer, ErrorCode.NO_LEADER)
        ? repeat(cluster, ask, last -> isRefused(last, ErrorCode.NO_LEADER), System.nanoTime())
        : answer;
  }

  /**
   * Repeats a request of several decisions while it loses its coordinator on the way. The request
   * must be safe to repeat after any of its steps. The time counts from the first attempt, so one
   * that has waited for a leader in vain is not repeated.
   *
   * @param mayRepeat asked after each such refusal
   * @return the first answer that is neither {@code NO_LEADER} nor {@code COORDINATOR_CHANGED}, or
   *     the last answer
   */
  public static <T> ServiceResult<T> acrossCoordinators(
      ServingCluster cluster, Supplier<ServiceResult<T>> ask, BooleanSupplier mayRepeat) {
    long startNanos = System.nanoTime();
    Predicate<ServiceResult<T>> isLost =
        last ->
            (isRefused(last, ErrorCode.NO_LEADER) || isRefused(last, ErrorCode.COORDINATOR_CHANGED))
                && mayRepeat.getAsBoolean();
    ServiceResult<T> answer = ask.get();
    return isLost.test(answer) && hasTime(startNanos)
        ? repeat(cluster, ask, isLost, startNanos)
        : answer;
  }

  private static <T> ServiceResult<T> repeat(
      ServingCluster cluster,
      Supplier<ServiceResult<T>> ask,
      Predicate<ServiceResult<T>> needsRepeat,
      long startNanos) {
    try (Waiter waiter = register(cluster)) {
      ServiceResult<T> answer = ask.get();
      while (needsRepeat.test(answer) && hasTime(startNanos) && pause(waiter)) {
        answer = ask.get();
      }
      return answer;
    }
  }

  private static boolean hasTime(long startNanos) {
    return System.nanoTime() - startNanos < PATIENCE.toNanos();
  }

  /** Pauses before the next attempt. Returns false if the thread was interrupted. */
  private static boolean pause(Waiter waiter) {
    try {
      waiter.await(LOOK_EVERY.toNanos());
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Registers a waiter that changes of leadership wake; the caller closes it. */
  public static Waiter register(ServingCluster cluster) {
    return cluster.waiters().register(List.of(NOBODY));
  }

  private static boolean isRefused(ServiceResult<?> answer, ErrorCode code) {
    return answer instanceof ServiceResult.Rejected<?>(ServiceError refusal)
        && refusal.code() == code
        && !refusal.requiresForwarding();
  }
}
