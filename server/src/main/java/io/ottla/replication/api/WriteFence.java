package io.ottla.replication.api;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Rejects the proposals to all groups of a cluster in this process, while a rewind replaces that
 * cluster. Thread-safe.
 *
 * <p>Invariant: if the condition held before {@link #awaitPassed} returned true, no proposal is
 * acknowledged from then on until the condition ends.
 */
public final class WriteFence {
  /** Keeps callers that retry at once from occupying a processor. */
  private static final Duration REJECTION_DELAY = Duration.ofMillis(50);

  private static final ProposalOutcome REJECTED =
      new ProposalOutcome.NotAppended("a rewind is replacing the cluster");

  /** Each proposal holds a permit from before it tests the condition until it has an outcome. */
  private final Semaphore permits = new Semaphore(Integer.MAX_VALUE);

  private volatile BooleanSupplier condition = () -> false;

  /** Sets the test of whether the cluster is fenced, which must not block. */
  public void setCondition(BooleanSupplier isFenced) {
    condition = isFenced;
  }

  /** Submits a proposal, unless the cluster is fenced. */
  public CompletableFuture<ProposalOutcome> pass(
      Supplier<CompletableFuture<ProposalOutcome>> submit) {
    permits.acquireUninterruptibly();
    try {
      if (!condition.getAsBoolean()) {
        CompletableFuture<ProposalOutcome> outcome = submit.get();
        var _ = outcome.whenComplete((_, _) -> permits.release());
        return outcome;
      }
    } catch (RuntimeException | Error e) {
      permits.release();
      throw e;
    }
    permits.release();
    return new CompletableFuture<ProposalOutcome>()
        .completeOnTimeout(REJECTED, REJECTION_DELAY.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Blocks until all proposals that have passed have their outcomes. Returns false on timeout. */
  public boolean awaitPassed(Duration timeout) throws InterruptedException {
    boolean isIdle = permits.tryAcquire(Integer.MAX_VALUE, timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (isIdle) {
      permits.release(Integer.MAX_VALUE);
    }
    return isIdle;
  }
}
