package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The lease on one event. It is lost if the server says so, or if renewals fail until it has
 * expired. Thread-safe.
 */
final class Lease {
  private final QueueClient queue;
  private final String token;
  private final String label;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private volatile Duration duration;
  private volatile long renewedAtNanos = System.nanoTime();
  private volatile boolean renewalsStopped;
  private volatile Future<?> nextRenewal = CompletableFuture.completedFuture(null);

  private enum Renewal {
    RENEWED,
    LOST,
    FAILED
  }

  Lease(QueueClient queue, String token, Duration duration, String label) {
    this.queue = queue;
    this.token = token;
    this.duration = duration;
    this.label = label;
  }

  String token() {
    return token;
  }

  /** Returns the text that identifies the event in log messages. */
  String label() {
    return label;
  }

  boolean isLost() {
    return lost.isDone();
  }

  void onLost(Runnable action) {
    var unused =
        lost.thenRun(action)
            .exceptionally(
                failure -> {
                  queue.warnings().accept("The action for a lost lease failed: " + label, failure);
                  return null;
                });
  }

  void markLost() {
    if (lost.complete(null)) {
      queue.warn("Lease lost, the event may be processed twice: " + label);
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
    if (!isLost() && hasExpired() && renew() == Renewal.LOST) {
      markLost();
    }
  }

  private void renewAndReschedule(ScheduledExecutorService timer) {
    Renewal result = renew();
    if (renewalsStopped) {
      return;
    }
    if (result == Renewal.LOST || (result == Renewal.FAILED && hasExpired())) {
      markLost();
    } else {
      scheduleRenewals(timer);
    }
  }

  private boolean hasExpired() {
    return System.nanoTime() - renewedAtNanos >= duration.toNanos();
  }

  private Renewal renew() {
    long sentAtNanos = System.nanoTime();
    try {
      PageParser.Parsed response = sendRenewal();
      if (QueueClient.reportsLoss(response)) {
        return Renewal.LOST;
      }
      renewedAtNanos = sentAtNanos;
      duration = Duration.ofMillis(response.otherFields().number("lease_ms"));
      return Renewal.RENEWED;
    } catch (OttlaException e) {
      queue.warn("Lease renewal failed: " + label + ": " + e.getMessage());
      return Renewal.FAILED;
    }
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
