package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.consumer.TakeCombiner.Delivery;
import io.ottla.client.consumer.TakeCombiner.Taken;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Retries;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes events and processes one at a time, as specified in {@code docs/internals/workers.md}.
 * Confined to one thread, except for {@link #interruptHandler}, {@link #awaitHandler} and {@link
 * #timeOut}.
 *
 * <p>An event is accepted only if its handler returned without being interrupted or notified of a
 * lost lease. Every lease that arrives is acknowledged before the loop ends.
 */
final class WorkerLoop implements Runnable {
  private static final int MAX_REASON_CHARS = 200;
  private static final long MAX_HOLD_MS = 86_400_000;

  private final QueueClient queue;
  private final TakeCombiner takes;
  private final StopConditions conditions;
  private final ScheduledExecutorService timer;
  private final OttlaWorker.JobHandler handler;
  private final CountDownLatch closed;

  private final HeldJobs held;

  /** This loop's thread while it is in the handler. Guarded by the monitor. */
  private @Nullable Thread handlerThread;

  /** The lease of the running handler's event. Guarded by the monitor. */
  private @Nullable Lease handlerLease;

  /** Whether {@link #interruptHandler} reached a handler. No other handler runs after that one. */
  private volatile boolean handlerInterrupted;

  private record Outcome(
      String type, @Nullable String reason, @Nullable Long delayMs, @Nullable Long holdMs) {
    static final Outcome ACCEPT = new Outcome("accept", null, null);
    static final Outcome POSTPONE = new Outcome("postpone", null, null);
    static final Outcome TIMED_OUT = new Outcome("release", "it exceeded its time limit", null);

    Outcome(String type, @Nullable String reason, @Nullable Long delayMs) {
      this(type, reason, delayMs, null);
    }
  }

  WorkerLoop(
      QueueClient queue,
      TakeCombiner takes,
      StopConditions conditions,
      ScheduledExecutorService timer,
      OttlaWorker.JobHandler handler,
      CountDownLatch closed) {
    this.queue = queue;
    this.takes = takes;
    this.conditions = conditions;
    this.timer = timer;
    this.handler = handler;
    this.closed = closed;
    this.held =
        new HeldJobs(
            timer, (finished, unstarted) -> acknowledge(finished, Outcome.ACCEPT, unstarted));
  }

  @Override
  public void run() {
    try {
      Taken taken = null;
      while (conditions.tryBeginSearch() && (taken = awaitJobs(taken)) != null) {
        conditions.onJob();
        int maxWanted = taken.allowsTakeAhead() ? conditions.maxJobsPerRound() : 1;
        held.runRound(taken.deliveries(), maxWanted, this::process);
      }
    } catch (RuntimeException | Error e) {
      closed.countDown();
      throw e;
    } finally {
      try {
        held.release();
      } finally {
        conditions.onLoopEnded();
      }
    }
  }

  /** Polls until there is an event. Returns null if the worker is closed first. */
  private @Nullable Taken awaitJobs(@Nullable Taken previous) {
    Taken taken = takes.take(previous, held.finished(), held.wanted());
    while (taken != null) {
      held.onAccepted();
      if (!taken.deliveries().isEmpty()) {
        return taken;
      }
      conditions.onEmptyPoll();
      taken = takes.take(null, List.of(), 1);
    }
    return null;
  }

  /** Interrupts a running handler, but never a request. The worker must already be closed. */
  synchronized void interruptHandler() {
    if (handlerThread != null) {
      handlerInterrupted = true;
      handlerThread.interrupt();
    }
  }

  /** Waits until no handler is running. The worker must already be closed, so none starts later. */
  synchronized void awaitHandler() throws InterruptedException {
    while (handlerThread != null) {
      wait();
    }
  }

  /** Returns whether the loop may start the events that it has taken ahead. */
  private boolean process(Delivery delivery) {
    Lease lease = delivery.lease();
    byte[] json = Objects.requireNonNull(delivery.event().json());
    Outcome outcome =
        handle(
            new Job(delivery.event(), json, delivery.attempt(), lease),
            lease,
            delivery.timeLimitMs());
    if (lease.isAccepted()) {
      return closed.getCount() > 0;
    }
    if (lease.isTimedOut()) {
      acknowledge(lease, Outcome.TIMED_OUT);
    } else if (lease.isLost() || handlerInterrupted) {
      // The handler may have reacted by returning without finishing.
      acknowledge(lease, Outcome.POSTPONE);
    } else if (outcome.equals(Outcome.ACCEPT)) {
      held.addFinished(lease);
    } else {
      acknowledge(lease, outcome);
    }
    return closed.getCount() > 0 && outcome.holdMs() == null;
  }

  private Outcome handle(Job job, Lease lease, long timeLimitMs) {
    if (!enterHandler(lease)) {
      return Outcome.POSTPONE;
    }
    var timeLimit = new TimeLimit(timer, () -> timeOut(lease));
    timeLimit.set(timeLimitMs);
    lease.onTimeLimitReported(timeLimit::set);
    lease.scheduleRenewals(timer);
    try {
      handler.handle(job);
      return Outcome.ACCEPT;
    } catch (OttlaWorker.Postpone postpone) {
      long delayMs = TimeUnit.MILLISECONDS.convert(postpone.delay());
      Long holdMs = postpone.holdsQueue() && delayMs > 0 ? Math.min(delayMs, MAX_HOLD_MS) : null;
      return new Outcome("postpone", reasonOf(postpone), delayMs, holdMs);
    } catch (Throwable failure) {
      // Includes Errors, because a single event can cause one, such as a stack overflow.
      queue.warnings().accept("Handler failed: " + lease.label(), failure);
      return outcomeOf(failure);
    } finally {
      leaveHandler();
      timeLimit.cancel();
      lease.stopRenewals();
    }
  }

  private void timeOut(Lease lease) {
    synchronized (this) {
      if (handlerThread == null || !lease.equals(handlerLease) || lease.isTimedOut()) {
        return;
      }
      lease.markTimedOut();
      handlerThread.interrupt();
    }
    queue.warn("Time limit exceeded: " + lease.label());
    lease.markLost();
  }

  /** Returns false if the worker is closed, so that no handler may start. */
  private synchronized boolean enterHandler(Lease lease) {
    if (closed.getCount() == 0) {
      return false;
    }
    handlerThread = Thread.currentThread();
    handlerLease = lease;
    return true;
  }

  private synchronized void leaveHandler() {
    handlerThread = null;
    notifyAll();
    // Clear the interrupt status, which would abort the acknowledgement.
    Thread.interrupted();
  }

  private Outcome outcomeOf(Throwable failure) {
    if (failure instanceof OttlaWorker.Rejected) {
      return new Outcome("reject", reasonOf(failure), null);
    }
    if (failure instanceof OttlaWorker.RetryLater retry) {
      return new Outcome(
          "release", reasonOf(failure), TimeUnit.MILLISECONDS.convert(retry.delay()));
    }
    return closed.getCount() == 0
        ? Outcome.POSTPONE
        : new Outcome("release", reasonOf(failure), null);
  }

  private static String reasonOf(Throwable failure) {
    return toReason(failure.getMessage() == null ? failure.toString() : failure.getMessage());
  }

  /** Returns text that the server accepts: short, and without unpaired surrogates. */
  static String toReason(String message) {
    int[] codePoints =
        message
            .codePoints()
            .limit(MAX_REASON_CHARS)
            .map(codePoint -> Character.getType(codePoint) == Character.SURROGATE ? '?' : codePoint)
            .toArray();
    return new String(codePoints, 0, codePoints.length);
  }

  private void acknowledge(Lease lease, Outcome outcome) {
    acknowledge(List.of(lease), outcome, List.of());
  }

  /**
   * Retries an acknowledgement until the transport is aborted. If it fails, the events are
   * redelivered when their leases expire.
   *
   * @param unstarted with an accept, the leases to give back
   */
  private void acknowledge(List<Lease> leases, Outcome outcome, List<Lease> unstarted) {
    Request request =
        queue
            .request("ack")
            .field("postpone", Lease.tokensOf(unstarted))
            .field(outcome.type(), Lease.tokensOf(leases))
            .field("reason", outcome.reason())
            .field("delay_ms", outcome.delayMs())
            .field("hold_ms", outcome.holdMs());
    Retries retries = queue.newRetries();
    for (int failures = 0; ; failures++) {
      try {
        PageParser.Parsed response = queue.send(request);
        // A retry lists a lease that the first attempt has ended, unless that made a dead letter.
        if (failures == 0 || outcome.type().equals("reject")) {
          Lease.markLost(leases, response);
        }
        return;
      } catch (OttlaException e) {
        String detail =
            (leases.isEmpty() ? unstarted : leases).getFirst().label() + ": " + e.getMessage();
        if (e.status() > 0 && !e.retriable() && outcome.delayMs() != null) {
          queue.warn("Retry delay rejected, using the queue's backoff: " + detail);
          acknowledge(leases, new Outcome("release", outcome.reason(), null), unstarted);
          return;
        }
        if (!e.retriable()) {
          queue.warn("Acknowledgement failed, the event may be redelivered: " + detail);
          return;
        }
        pause(retries.onFailure(e));
      }
    }
  }

  private void pause(long nanos) {
    try {
      queue.transport().awaitAbort(nanos);
    } catch (InterruptedException e) {
      // Only application code interrupts here, and it meant a handler that has since returned.
    }
  }
}
