package io.ottla.broker.append;

import io.ottla.replication.group.ReplicationGroup.RoundOutcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A round that was submitted and whose outcome is not known yet. One thread waits for the outcome;
 * any other thread may end this wait.
 *
 * <p>The wait has no time-out of its own, since a timer would wake another thread in every round. A
 * thread that learns of a reason to give up sets the timer.
 */
final class RoundUnderWay {
  private static final Logger LOG = LoggerFactory.getLogger(RoundUnderWay.class);

  private final long term;
  private final CompletableFuture<RoundOutcome> outcome;

  /**
   * Creates a round that was submitted.
   *
   * @param term the term of the leader that the round was submitted to
   * @param outcome the outcome, which is never an exception; this future is not modified
   */
  RoundUnderWay(long term, CompletableFuture<RoundOutcome> outcome) {
    this.term = term;
    this.outcome = outcome.copy();
  }

  long term() {
    return term;
  }

  /** Makes the outcome unknown if none arrives within this time. */
  void giveUpAfter(Duration patience) {
    var _ =
        outcome.completeOnTimeout(
            new RoundOutcome.Unknown("its leader never said what became of it"),
            patience.toNanos(),
            TimeUnit.NANOSECONDS);
  }

  /**
   * Waits for the outcome. An interrupt does not end the wait, since the callers need an outcome.
   */
  RoundOutcome await() {
    while (true) {
      try {
        return outcome.get();
      } catch (InterruptedException e) {
        LOG.warn("interrupted, and goes on");
      } catch (ExecutionException e) {
        throw new IllegalStateException("a submission never fails by exception", e);
      }
    }
  }
}
