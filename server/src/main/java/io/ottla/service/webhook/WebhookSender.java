package io.ottla.service.webhook;

import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.Done;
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
import io.ottla.state.metadata.Webhook;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers one webhook's events from the partitions whose leader is on this node. Thread-safe,
 * except that only one thread may call {@link #runOnce} and {@link #drain}. All mutable fields are
 * guarded by {@code this}.
 */
final class WebhookSender {
  static final int MAX_RECENT_ATTEMPTS = 20;

  /** How long a stopping sender waits for the responses to its running requests. */
  static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(WebhookSender.class);
  private static final int MAX_IN_FLIGHT_REQUESTS = 10;
  private static final int MAX_IN_FLIGHT_BYTES = 256 * 1024;
  private static final Duration PAUSE_AFTER_DOWNTIME = Duration.ofDays(5);
  private static final Duration MAX_TAKE_WAIT = Duration.ofSeconds(30);

  /** How often a sender that cannot send checks whether its webhook was changed or deleted. */
  private static final long RECHECK_INTERVAL_MS = 1000;

  /**
   * All but one in this many takes prefer untried events, so that neither they nor retries starve.
   */
  private static final int RETRIES_FIRST_ONE_IN = 4;

  /** Completes when {@link #drain} has ended. */
  final CompletableFuture<Done> drained = new CompletableFuture<>();

  private final Webhooks webhooks;
  private final ServedQueue initialQueue;
  private final Deque<DeliveryAttempt> recentAttempts = new ArrayDeque<>();
  private final List<Delivery> inFlight = new ArrayList<>();
  private CircuitBreaker breaker = newBreaker();
  private String url;
  private long takeCount;
  private boolean isStopped;
  private CompletableFuture<Done> takeCancelled = new CompletableFuture<>();

  /** An event without its record, which would keep the whole batch in memory during the request. */
  private record LeasedEvent(QueuePartition partition, DeliveryRange range, long offset) {}

  /**
   * A running request.
   *
   * @param breaker the breaker that admitted it, so that a late response has no effect after a
   *     reset
   */
  private record Delivery(
      WebhookMessage message, LeasedEvent event, CircuitBreaker breaker, boolean isProbe) {}

  WebhookSender(Webhooks webhooks, ServedQueue queue) {
    this.webhooks = webhooks;
    this.initialQueue = queue;
    this.url = urlOf(queue.queue());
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
    if (queue.partitions().isEmpty()) {
      // Other nodes lead all partitions, so this one would never notice a recovery.
      breaker().forgetFailures();
    }
    TakeRequest request = nextTake(queue.queue().settings().ordered() ? 1 : freeSlots);
    List<CompletableFuture<?>> deliveries = new ArrayList<>();
    try {
      TakeResult result = webhooks.takeEvents.take(queue, request);
      for (QueueEvent event : result.events()) {
        var leased = new LeasedEvent(event.partition(), event.range(), event.offset());
        admit(leased, WebhookMessage.of(event))
            .ifPresentOrElse(
                delivery -> deliveries.add(deliverAsync(delivery)),
                () -> acknowledge(leased, AckType.RETURN, ""));
      }
      Thread.sleep(result.error().isPresent() ? RECHECK_INTERVAL_MS : 0);
      return true;
    } catch (InterruptedException e) {
      return false; // the server is shutting down
    } finally {
      var _ =
          CompletableFuture.allOf(deliveries.toArray(CompletableFuture<?>[]::new))
              .whenComplete((_, _) -> request.limits().memory().close());
    }
  }

  /**
   * Returns the number of requests that may start now. If there is none, first waits for up to
   * {@link #RECHECK_INTERVAL_MS}.
   */
  private synchronized int awaitCapacity() throws InterruptedException {
    long inFlightBytes =
        inFlight.stream().mapToLong(delivery -> delivery.message().body().length).sum();
    int freeSlots = inFlightBytes < MAX_IN_FLIGHT_BYTES ? freeSlots() : 0;
    if (freeSlots == 0 && !isStopped) {
      long waitMs = inFlight.isEmpty() ? breaker.waitMs() : RECHECK_INTERVAL_MS;
      TimeUnit.MILLISECONDS.timedWait(this, Math.min(waitMs, RECHECK_INTERVAL_MS));
    }
    return freeSlots;
  }

  private synchronized int freeSlots() {
    if (isStopped || breaker().waitMs() > 0) {
      return 0;
    }
    return Math.max(0, (breaker.isOpen() ? 1 : MAX_IN_FLIGHT_REQUESTS) - inFlight.size());
  }

  private synchronized TakeRequest nextTake(int maxEvents) {
    if (!isStopped) {
      takeCancelled = new CompletableFuture<>();
    }
    CompletableFuture<Done> cancelled = takeCancelled;
    WaitingClient client =
        callback -> {
          var _ = cancelled.thenRun(callback);
        };
    takeCount++;
    // An event that has failed before may fail again, which would say nothing about the endpoint.
    boolean prefersUntried = breaker.isOpen() || takeCount % RETRIES_FIRST_ONE_IN != 0;
    var limits =
        new ReadLimits(
            maxEvents,
            MAX_IN_FLIGHT_BYTES,
            MAX_TAKE_WAIT,
            new MemoryReservation(webhooks.bodyMemory));
    return new TakeRequest(
        Lease.randomId(), LeaseScope.ATTEMPT, Map.of(), limits, client, prefersUntried);
  }

  /** Registers a request for the event, unless a change during the take no longer allows it. */
  private synchronized Optional<Delivery> admit(LeasedEvent event, WebhookMessage message) {
    if (freeSlots() == 0 || !url.equals(urlOf(event.partition().queue()))) {
      return Optional.empty();
    }
    var delivery = new Delivery(message, event, breaker, breaker.isOpen());
    inFlight.add(delivery);
    return Optional.of(delivery);
  }

  private CompletableFuture<?> deliverAsync(Delivery delivery) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            deliver(delivery);
          } catch (RuntimeException | Error e) {
            LOG.error("webhook delivery failed unexpectedly: name={}", name(), e);
          } finally {
            finish(delivery);
          }
        },
        Thread::startVirtualThread);
  }

  private synchronized void finish(Delivery delivery) {
    inFlight.remove(delivery);
    notifyAll();
  }

  private void deliver(Delivery delivery) {
    LeasedEvent event = delivery.event();
    DeliveryAttempt attempt =
        webhooks.client.post(event.partition().queue().webhook().orElseThrow(), delivery.message());
    record(attempt, delivery.breaker(), delivery.isProbe());
    DeliveryOutcome outcome = DeliveryOutcome.of(attempt);
    boolean isReturned =
        switch (outcome) {
          case ACCEPTED, REJECTED -> false;
          // Probes and retries count, or an event that is always throttled would never finish.
          case THROTTLED -> !delivery.isProbe() && event.range().deliveries() == 1;
          case UNAVAILABLE -> isDownForAllNodes(delivery.breaker()) && pause(attempt);
          case GONE -> !isCurrent(delivery.breaker()) || pause(attempt);
        };
    AckType onFailure = isReturned ? AckType.RETURN : AckType.RELEASE;
    acknowledge(
        event, outcome == DeliveryOutcome.ACCEPTED ? AckType.ACCEPT : onFailure, attempt.detail());
  }

  /** Returns whether no node has reached the endpoint for {@link #PAUSE_AFTER_DOWNTIME}. */
  private boolean isDownForAllNodes(CircuitBreaker local) {
    return local.downtime().compareTo(PAUSE_AFTER_DOWNTIME) > 0
        && !webhooks.hasRespondedSince(initialQueue, Instant.now().minus(PAUSE_AFTER_DOWNTIME));
  }

  /** If the acknowledgement fails, the event is redelivered after its lease has expired. */
  private static void acknowledge(LeasedEvent event, AckType type, String reason) {
    long delayMs = type == AckType.RELEASE ? Ack.BACK_OFF : 0;
    var ack =
        new Ack(type, event.range().lease(), event.offset(), event.offset() + 1, delayMs, reason);
    var _ = event.partition().ack(List.of(ack));
  }

  /** Pauses the webhook, and returns whether that succeeded. */
  private boolean pause(DeliveryAttempt attempt) {
    var result =
        webhooks.queues.alter(initialQueue, queue -> queue.with(queue.settings().withPaused(true)));
    if (result instanceof ServiceResult.Ok) {
      LOG.warn("webhook paused: name={} reason={}", name(), attempt.detail());
      webhooks.resetOnAllNodes(initialQueue);
      return true;
    }
    return false;
  }

  /** Records the result of a request. If it was throttled, blocks to tell the other nodes. */
  void record(DeliveryAttempt attempt, CircuitBreaker admittedBy, boolean isProbe) {
    boolean wasDown;
    boolean isDown;
    synchronized (this) {
      recentAttempts.addFirst(attempt);
      if (recentAttempts.size() > MAX_RECENT_ATTEMPTS) {
        recentAttempts.removeLast();
      }
      wasDown = admittedBy.isDown();
      admittedBy.record(attempt, isProbe);
      isDown = admittedBy.isDown();
    }
    if (isDown && !wasDown) {
      LOG.warn("webhook endpoint is down: name={} reason={}", name(), attempt.detail());
    } else if (wasDown && !isDown) {
      LOG.info("webhook endpoint responds again: name={}", name());
    }
    if (DeliveryOutcome.of(attempt) == DeliveryOutcome.THROTTLED && isCurrent(admittedBy)) {
      webhooks.throttleOtherNodes(initialQueue, admittedBy.throttledForMs());
    }
  }

  /** Returns the breaker of the webhook's current URL. A new URL starts with a new breaker. */
  synchronized CircuitBreaker breaker() {
    String currentUrl =
        initialQueue
            .cluster()
            .view()
            .queue(name())
            .flatMap(Queue::webhook)
            .map(Webhook::url)
            .orElse(url);
    if (!currentUrl.equals(url)) {
      url = currentUrl;
      resetBreaker();
    }
    return breaker;
  }

  private boolean isCurrent(CircuitBreaker candidate) {
    return candidate.equals(breaker());
  }

  /** Forgets that the endpoint was down or asked for a wait. */
  synchronized void resetBreaker() {
    breaker = newBreaker();
    notifyAll();
  }

  private static CircuitBreaker newBreaker() {
    return new CircuitBreaker(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  synchronized List<DeliveryAttempt> recentAttempts() {
    return List.copyOf(recentAttempts);
  }

  /** Prevents new requests, and ends any wait in {@link #runOnce}. Does not block. */
  void stop() {
    CompletableFuture<Done> cancelled;
    synchronized (this) {
      isStopped = true;
      cancelled = takeCancelled;
      notifyAll();
    }
    cancelled.complete(Done.DONE);
  }

  /**
   * Waits for up to {@link #DRAIN_TIMEOUT} for the running requests. The events of those that
   * remain are returned to the queue without using an attempt.
   */
  void drain() throws InterruptedException {
    awaitResponses().forEach(delivery -> acknowledge(delivery.event(), AckType.RETURN, ""));
    drained.complete(Done.DONE);
  }

  private synchronized List<Delivery> awaitResponses() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + DRAIN_TIMEOUT.toNanos();
    while (!inFlight.isEmpty() && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return List.copyOf(inFlight);
  }

  private String name() {
    return initialQueue.queue().name();
  }

  private static String urlOf(Queue queue) {
    return queue.webhook().orElseThrow().url();
  }
}
