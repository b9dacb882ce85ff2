package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transactions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The lease on one event. It is lost only if the server says so, or at the time limit, so it can
 * outlast an outage. Thread-safe.
 */
final class Lease implements Job.Claim {
  private final QueueClient queue;
  private final String token;
  private final Supplier<String> label;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private volatile Duration duration;
  private volatile long renewedAtNanos = System.nanoTime();
  private volatile boolean renewalsStopped;
  private volatile boolean timedOut;
  private volatile boolean accepting;
  private volatile boolean accepted;
  private volatile LongConsumer timeLimitListener = limitMs -> {};
  private volatile Future<?> nextRenewal = CompletableFuture.completedFuture(null);

  Lease(QueueClient queue, String token, Duration duration, Supplier<String> label) {
    this.queue = queue;
    this.token = token;
    this.duration = duration;
    this.label = label;
  }

  String token() {
    return token;
  }

  /** Returns the value of a request's field for these leases, which is null if there are none. */
  static @Nullable List<String> tokensOf(List<Lease> leases) {
    return leases.isEmpty() ? null : leases.stream().map(Lease::token).toList();
  }

  /** Marks the leases that a response lists as lost. */
  static void markLost(List<Lease> leases, PageParser.Parsed response) {
    List<String> lost = response.otherFields().texts("lost");
    leases.stream().filter(lease -> lost.contains(lease.token())).forEach(Lease::markLost);
  }

  /** Returns the text that identifies the event in log messages. */
  String label() {
    return label.get();
  }

  @Override
  public boolean isLost() {
    return lost.isDone();
  }

  @Override
  public void onLost(Runnable action) {
    var _ =
        lost.thenRun(action)
            .exceptionally(failure -> {
              queue.warnings().accept("The action for a lost lease failed: " + label(), failure);
              return null;
            });
  }

  void markLost() {
    if (lost.complete(null) && !timedOut) {
      queue.warn("Lease lost, the event may be processed twice: " + label());
    }
  }

  /** Sets the listener that gets the queue's time limit after each renewal, in milliseconds. */
  void onTimeLimitReported(LongConsumer listener) {
    timeLimitListener = listener;
  }

  @Override
  public boolean isTimedOut() {
    return timedOut;
  }

  /** Records that the time limit was reached. {@link #markLost} then notifies the handler. */
  void markTimedOut() {
    timedOut = true;
  }

  /** Returns whether a transaction has accepted the event. */
  boolean isAccepted() {
    return accepted;
  }

  @Override
  public void acceptWith(List<ProducerRecord> results) {
    List<byte[]> events = results.stream().map(ProducerRecord::toJson).toList();
    if (accepted) {
      throw new IllegalStateException("the job has already been accepted");
    }
    if (isLost()) {
      throw OttlaException.of("lease_lost", "The lease was lost.");
    }
    Request request =
        Transactions.request(
            queue.cluster(), Map.of("queue", queue.name(), "accept", token), events);
    accepting = true;
    try {
      Transactions.commit(queue.transport(), request, Retries.DEFAULT_TIMEOUT, true, queue::warn);
      accepted = true;
    } finally {
      accepting = false;
    }
  }

  /** Renews the lease periodically, until it is lost or {@link #stopRenewals} is called. */
  void scheduleRenewals(ScheduledExecutorService timer) {
    nextRenewal =
        timer.schedule(
            () -> renewAndReschedule(timer), duration.toMillis() / 3, TimeUnit.MILLISECONDS);
  }

  void stopRenewals() {
    renewalsStopped = true;
    nextRenewal.cancel(false);
    // A paused JVM sends no renewals, and an accept does not reveal that another worker has
    // finished the event.
    if (!isLost() && !accepted && hasExpired() && renew()) {
      markLost();
    }
  }

  private void renewAndReschedule(ScheduledExecutorService timer) {
    // A renewal also reports a loss if this worker's own transaction has ended the lease.
    boolean seemsLost = renew() && !accepting;
    if (renewalsStopped || accepted || isLost()) {
      return;
    }
    if (seemsLost) {
      markLost();
    } else {
      scheduleRenewals(timer);
    }
  }

  private boolean hasExpired() {
    return System.nanoTime() - renewedAtNanos >= duration.toNanos();
  }

  /** Returns whether the server reports the lease as lost. */
  private boolean renew() {
    long sentAtNanos = System.nanoTime();
    try {
      PageParser.Parsed response = sendRenewal();
      timeLimitListener.accept(response.otherFields().count("time_limit_ms"));
      if (QueueClient.reportsLoss(response)) {
        return true;
      }
      renewedAtNanos = sentAtNanos;
      duration = Duration.ofMillis(response.otherFields().number("lease_ms"));
    } catch (OttlaException e) {
      queue.warn("Lease renewal failed: " + label() + ": " + e.getMessage());
    }
    return false;
  }

  /**
   * Tries twice. The first timeout is short, so that an unresponsive node or connection does not
   * use up the lease.
   */
  private PageParser.Parsed sendRenewal() {
    Duration firstTimeout = duration.dividedBy(3);
    try {
      return queue.send(renewalRequest(firstTimeout));
    } catch (OttlaException e) {
      return queue.send(renewalRequest(firstTimeout.multipliedBy(2)));
    }
  }

  private Request renewalRequest(Duration maxTimeout) {
    Request request = queue.request("ack").field("renew", token);
    return maxTimeout.compareTo(request.timeout()) < 0 ? request.timeout(maxTimeout) : request;
  }
}
