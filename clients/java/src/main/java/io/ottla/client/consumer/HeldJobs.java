package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.consumer.TakeCombiner.Delivery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that one loop holds apart from its running one: those that it has taken ahead, and those
 * that it has finished. A <em>round</em> is the processing of the events of one response. See
 * "Taking ahead" in {@code docs/internals/workers.md}.
 *
 * <p>Used by the loop's thread and by a timer. The monitor guards the two lists, and is held while
 * they are acknowledged, so that the loop's next request follows that.
 */
final class HeldJobs {
  /** A round is sized for this time, so that it rarely reaches {@link #MAX_HOLD_NANOS}. */
  private static final long ROUND_NANOS = MILLISECONDS.toNanos(10);

  /** After this time, a round starts no further job, and its finished jobs are accepted. */
  private static final long MAX_HOLD_NANOS = MILLISECONDS.toNanos(20);

  private final ScheduledExecutorService timer;
  private final BiConsumer<List<Lease>, List<Lease>> settle;
  private final Deque<Delivery> unstarted = new ArrayDeque<>();
  private final List<Lease> finished = new ArrayList<>();
  private long round;
  private int wanted = 1;

  /**
   * Creates an empty instance.
   *
   * @param settle accepts its first argument and gives its second back, in one request. Blocks
   */
  HeldJobs(ScheduledExecutorService timer, BiConsumer<List<Lease>, List<Lease>> settle) {
    this.timer = timer;
    this.settle = settle;
  }

  /**
   * Processes events one after another, as long as they are quick, and gives the rest back.
   *
   * @param deliveries at least one
   * @param maxWanted the upper bound on {@link #wanted}
   * @param process returns whether the round may continue
   */
  void runRound(List<Delivery> deliveries, int maxWanted, Predicate<Delivery> process) {
    long startNanos = System.nanoTime();
    Future<?> expiry = beginRound(deliveries.subList(1, deliveries.size()));
    int started = 0;
    try {
      for (Delivery next = deliveries.getFirst(); next != null; ) {
        started++;
        next =
            process.test(next) && System.nanoTime() - startNanos < MAX_HOLD_NANOS ? poll() : null;
      }
    } finally {
      expiry.cancel(false);
      long affordable = started * ROUND_NANOS / Math.max(1, System.nanoTime() - startNanos);
      wanted = Math.clamp(affordable, 1, Math.min(2 * started, maxWanted));
      endRound();
    }
  }

  private synchronized Future<?> beginRound(List<Delivery> ahead) {
    unstarted.addAll(ahead);
    long current = round;
    return ahead.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : timer.schedule(() -> expire(current), MAX_HOLD_NANOS, NANOSECONDS);
  }

  private synchronized void expire(long expiredRound) {
    if (expiredRound == round) {
      release();
    }
  }

  private synchronized @Nullable Delivery poll() {
    return unstarted.poll();
  }

  private synchronized void endRound() {
    round++;
    if (!unstarted.isEmpty()) {
      release();
    }
  }

  /** Returns how many events the next take should ask for; at least 1. */
  int wanted() {
    return wanted;
  }

  /** Keeps a lease to be accepted with the next take, which saves a request. */
  synchronized void addFinished(Lease lease) {
    finished.add(lease);
  }

  synchronized List<Lease> finished() {
    return List.copyOf(finished);
  }

  /** Records that a take has accepted the {@link #finished} leases. */
  synchronized void onAccepted() {
    finished.clear();
  }

  /** Acknowledges all held jobs. Blocks. */
  synchronized void release() {
    List<Lease> accepted = finished();
    List<Lease> returned = unstarted.stream().map(Delivery::lease).toList();
    finished.clear();
    unstarted.clear();
    if (!accepted.isEmpty() || !returned.isEmpty()) {
      settle.accept(accepted, returned);
    }
  }
}
