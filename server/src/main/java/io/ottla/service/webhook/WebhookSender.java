package io.ottla.service.webhook;

import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents.LeaseScope;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.service.queue.TakeEvents.TakeResult;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers one webhook's events from the partitions whose leader is on this node. Thread-safe; all
 * mutable fields are guarded by {@code this}.
 */
final class WebhookSender {
  /**
   * The delay after each failed delivery, following the retry schedule in the Standard Webhooks
   * specification.
   */
  static final List<Integer> RETRY_DELAYS_SECONDS =
      List.of(5, 300, 1800, 7200, 18_000, 36_000, 50_400, 72_000, 86_400);

  private static final Logger LOG = LoggerFactory.getLogger(WebhookSender.class);
  private static final int MAX_IN_FLIGHT_REQUESTS = 10;
  private static final int MAX_IN_FLIGHT_BYTES = 256 * 1024;
  private static final int DOWN_AFTER_FAILURES = 20;
  static final int MAX_RECENT_ATTEMPTS = 20;
  private static final Duration PAUSE_AFTER_DOWNTIME = Duration.ofDays(5);
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  private final Webhooks webhooks;
  private final ServedQueue initialQueue;
  private final Deque<DeliveryAttempt> recentAttempts = new ArrayDeque<>();
  private int inFlightRequests;
  private long inFlightBytes;
  private int consecutiveFailures;
  private long lastHealthyNanos;
  private long nextAttemptNanos = System.nanoTime();

  WebhookSender(Webhooks webhooks, ServedQueue queue) {
    this.webhooks = webhooks;
    this.initialQueue = queue;
  }

  /**
   * Takes a batch of events and starts a request for each. Returns false when this sender should
   * stop.
   */
  boolean runOnce() throws InterruptedException {
    int freeSlots = awaitCapacity();
    ServedQueue queue =
        initialQueue
            .refresh()
            .filter(current -> webhooks.isActiveFor(current.cluster()))
            .orElse(null);
    if (queue == null || freeSlots == 0) {
      return queue != null;
    }
    var limits =
        new ReadLimits(
            queue.queue().settings().ordered() ? 1 : freeSlots,
            MAX_IN_FLIGHT_BYTES,
            MAX_WAIT,
            new MemoryReservation(webhooks.bodyMemory));
    var request =
        new TakeRequest(
            Lease.randomId(), LeaseScope.ATTEMPT, Map.of(), limits, WaitingClient.ALWAYS_CONNECTED);
    List<CompletableFuture<?>> deliveries = new ArrayList<>();
    try {
      TakeResult result = webhooks.takeEvents.take(queue, request);
      for (QueueEvent event : result.events()) {
        deliveries.add(
            deliverAsync(
                event.partition(), event.range(), event.offset(), WebhookMessage.of(event)));
      }
      Thread.sleep(result.error().isPresent() ? 1000 : 0);
      return true;
    } catch (InterruptedException e) {
      return false; // the server is shutting down
    } finally {
      var _ =
          CompletableFuture.allOf(deliveries.toArray(CompletableFuture<?>[]::new))
              .whenComplete((_, _) -> limits.memory().close());
    }
  }

  /**
   * Returns the number of requests that may be started now. If there is no capacity or the sender
   * is backing off, waits for up to {@link #MAX_WAIT} and returns 0.
   */
  private synchronized int awaitCapacity() throws InterruptedException {
    int freeSlots =
        inFlightBytes >= MAX_IN_FLIGHT_BYTES
            ? 0
            : (isDown() ? 1 : MAX_IN_FLIGHT_REQUESTS) - inFlightRequests;
    long waitNanos = freeSlots <= 0 ? MAX_WAIT.toNanos() : nextAttemptNanos - System.nanoTime();
    TimeUnit.NANOSECONDS.timedWait(this, Math.min(waitNanos, MAX_WAIT.toNanos()));
    return waitNanos > 0 ? 0 : freeSlots;
  }

  private CompletableFuture<?> deliverAsync(
      QueuePartition partition, DeliveryRange range, long offset, WebhookMessage message) {
    adjustInFlight(message, 1);
    return CompletableFuture.runAsync(
        () -> {
          try {
            deliver(partition, range, offset, message);
          } catch (RuntimeException | Error e) {
            LOG.error("webhook delivery failed unexpectedly: name={}", partition.queue().name(), e);
          } finally {
            adjustInFlight(message, -1);
          }
        },
        Thread::startVirtualThread);
  }

  private synchronized void adjustInFlight(WebhookMessage message, int delta) {
    inFlightRequests += delta;
    inFlightBytes += (long) delta * message.body().length;
    notifyAll();
  }

  private void deliver(
      QueuePartition partition, DeliveryRange range, long offset, WebhookMessage message) {
    DeliveryAttempt attempt =
        webhooks.client.post(partition.queue().webhook().orElseThrow(), message);
    AckType ackType = attempt.status() / 100 == 2 ? AckType.ACCEPT : AckType.RELEASE;
    if (recordAttempt(attempt).compareTo(PAUSE_AFTER_DOWNTIME) > 0 || attempt.status() == 410) {
      LOG.warn("webhook paused: name={} reason={}", partition.queue().name(), attempt.detail());
      ackType =
          webhooks.queues.alter(initialQueue, WebhookSender::withPaused) instanceof ServiceResult.Ok
              ? AckType.RETURN
              : ackType;
    }
    int backoffSeconds =
        RETRY_DELAYS_SECONDS.get(Math.min(range.deliveries(), RETRY_DELAYS_SECONDS.size()) - 1);
    long delayMs =
        Math.max(
            attempt.retryAfterMs(),
            backoffSeconds * ThreadLocalRandom.current().nextLong(900, 1101));
    var _ =
        partition.ack(
            List.of(
                new Ack(ackType, range.lease(), offset, offset + 1, delayMs, attempt.detail())));
  }

  private static Queue withPaused(Queue queue) {
    QueueSettings settings = queue.settings();
    return queue.with(
        new QueueSettings(
            settings.fromMs(), settings.leaseMs(), settings.retry(), settings.ordered(), true));
  }

  /**
   * Records a delivery attempt, updates the backoff, and returns how long the endpoint has been
   * down.
   */
  synchronized Duration recordAttempt(DeliveryAttempt attempt) {
    recentAttempts.addFirst(attempt);
    if (recentAttempts.size() > MAX_RECENT_ATTEMPTS) {
      recentAttempts.removeLast();
    }
    consecutiveFailures = attempt.status() / 100 == 2 ? 0 : consecutiveFailures + 1;
    // Requests that were already in flight when the endpoint went down do not increase the backoff.
    long backoffSeconds =
        Math.min(
            300,
            5L
                << Math.clamp(
                    consecutiveFailures - DOWN_AFTER_FAILURES - MAX_IN_FLIGHT_REQUESTS, 0, 6));
    nextAttemptNanos =
        System.nanoTime() + (isDown() ? TimeUnit.SECONDS.toNanos(backoffSeconds) : 0);
    lastHealthyNanos = isDown() ? lastHealthyNanos : System.nanoTime();
    notifyAll();
    return Duration.ofNanos(System.nanoTime() - lastHealthyNanos);
  }

  synchronized boolean isDown() {
    return consecutiveFailures >= DOWN_AFTER_FAILURES;
  }

  synchronized List<DeliveryAttempt> recentAttempts() {
    return List.copyOf(recentAttempts);
  }
}
