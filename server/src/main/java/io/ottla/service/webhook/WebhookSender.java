package io.ottla.service.webhook;

import static io.ottla.state.queue.QueueCommand.AckAndTake.WORKER_TAG_MASK;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.TakeSource.Take;
import io.ottla.cluster.serving.dispatch.ProposedTake;
import io.ottla.platform.concurrent.OnDemandTask;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairPermits.Permit;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.service.queue.TakeEvents.TakeResult;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.service.webhook.WebhookClient.Exchange;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Webhook;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers one webhook's events from the partitions whose leader is on this node. It runs only when
 * it is woken or an event becomes due. While it has no backlog, it gets a new event by a hand-off.
 * Thread-safe; all mutable fields are guarded by {@code this}.
 *
 * <p>A request's slot is free at its response. The next event is usually waiting already, because
 * the sender takes ahead; see {@link RequestWindow}. Invariant: events wait only while a request is
 * running, so the end of one starts them or gives them back.
 */
final class WebhookSender {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookSender.class);

  private static final Duration PAUSE_AFTER_DOWNTIME = Duration.ofDays(5);

  /** After a request that took this long, the next one uses the pool for slow endpoints. */
  private static final Duration SLOW_REQUEST = Duration.ofSeconds(5);

  /** Caps the wait for a due time, because timers do not follow steps of the wall clock. */
  private static final long MAX_WAIT_MS = 60_000;

  /**
   * All but one in this many takes prefer untried events, so that neither they nor retries starve.
   */
  private static final int RETRIES_FIRST_ONE_IN = 4;

  private final Webhooks webhooks;
  private final ServingCluster cluster;
  private final UUID id;
  private final String name;
  private final OnDemandTask task;
  private final IntConsumer wakeAfterElection;
  private final AckBatcher acks = new AckBatcher(this::wake);
  private final long leaseTag = ThreadLocalRandom.current().nextLong(1, WORKER_TAG_MASK + 1);
  private final Set<Taken> inFlight = Collections.newSetFromMap(new IdentityHashMap<>(1));
  private final RequestWindow window = new RequestWindow();
  private final Deque<Taken> waiting = new ArrayDeque<>(0);

  /** Whether the other nodes have been queried for a wait that the endpoint asked of them. */
  private final AtomicBoolean hasAdoptedThrottle = new AtomicBoolean();

  private CircuitBreaker breaker = newBreaker();
  private @Nullable DeliveryAttempt lastResponse;
  private @Nullable QueueKey lastPartition;
  private String url;
  private long takeCount;

  /** Earlier takes wait for a free slot, so that a last attempt can start at once. */
  private long nextTakeAhead;

  private Phase phase = Phase.CHECKING;
  private boolean isSlow;

  /** The partition of the task's last take, if that filled all slots; otherwise null. */
  private @Nullable QueueKey backlogPartition;

  /** Ensures that the task and a hand-off never take events at the same time. */
  private enum Phase {
    /** Events may be due, and only the task may take them. */
    CHECKING,
    /** The task has found no due event, so a hand-off may start. */
    CAUGHT_UP,
    /** A take is in progress. The task runs again after it. */
    TAKING
  }

  /** Submits a take or receives its result. May block. */
  private interface TakeCall {
    Optional<TakeResult> run() throws InterruptedException;
  }

  /**
   * Creates an idle sender.
   *
   * @param wakeAfterElection requests a wakeup once the data group with this number has a leader
   */
  WebhookSender(
      Webhooks webhooks, ServingCluster cluster, Queue queue, IntConsumer wakeAfterElection) {
    this.webhooks = webhooks;
    this.cluster = cluster;
    this.wakeAfterElection = wakeAfterElection;
    this.id = queue.id();
    this.name = queue.name();
    this.url = urlOf(queue);
    this.task = new OnDemandTask("webhook-" + name, this::run);
  }

  UUID id() {
    return id;
  }

  /** Makes the sender check for due events. Does not block. */
  synchronized void wake() {
    if (phase != Phase.TAKING) {
      task.wake();
    }
  }

  /** Returns whether the sender has no thread, timer or request. */
  synchronized boolean isIdle() {
    return inFlight.isEmpty() && phase != Phase.TAKING && task.isIdle() && acks.isIdle();
  }

  private long run() {
    giveBackStalled();
    long delayMs = runOnce();
    return hasWaiting() ? Math.min(delayMs, Taken.MAX_WAIT.toMillis()) : delayMs;
  }

  private synchronized boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  private synchronized void giveBackStalled() {
    while (!waiting.isEmpty() && waiting.getFirst().isStalled()) {
      window.onStalled();
      giveBack(waiting.pop());
    }
  }

  /** Starts requests for a batch of events, and returns the milliseconds until the next run. */
  private long runOnce() {
    ServedQueue queue = localQueue().orElse(null);
    if (queue == null || queue.queue().settings().paused() || !webhooks.isActive(this)) {
      return OnDemandTask.IDLE;
    }
    if (awaitsFilter(queue)) {
      return OnDemandTask.RETRY_MS;
    }
    long untilDueMs =
        partitionToTakeAhead(queue).isPresent()
            ? 0
            : queue.partitions().stream()
                .mapToLong(this::untilDueMs)
                .min()
                .orElse(OnDemandTask.IDLE);
    if (!tryEnter(untilDueMs > 0 ? Phase.CAUGHT_UP : Phase.CHECKING)) {
      return OnDemandTask.IDLE;
    }
    if (untilDueMs > 0) {
      forgetFailuresOfLostPartition(queue);
      askForTurn(queue);
      return untilDueMs;
    }
    if (!hasAdoptedThrottle.getAndSet(true)) {
      breaker().throttle(webhooks.throttledForMs(id));
    }
    long waitMs = breaker().waitMs();
    if (waitMs > 0) {
      return waitMs;
    }
    return Permissions.backgroundClaimant(queue.queue().owner()).call(() -> send(queue.queue()));
  }

  /**
   * Returns where to go on, if the webhook has a maximum in flight and a backlog. Queries would
   * report no due event there, because the sender's own leases have reached that maximum.
   */
  private synchronized Optional<QueuePartition> partitionToTakeAhead(ServedQueue queue) {
    QueueSettings settings = queue.queue().settings();
    return settings.delivery().maxInFlight() == 0
            || window.maxAhead(settings, breaker().isOpen()) == 0
        ? Optional.empty()
        : queue.partitions().stream()
            .filter(partition -> partition.key().equals(backlogPartition))
            .findAny();
  }

  /** Asks as a worker does, so that a node whose sender cannot use the turn does not keep it. */
  private void askForTurn(ServedQueue queue) {
    if (queue.queue().settings().delivery().takesTurns()
        && !breaker().isOpen()
        && freeSlots(queue.queue()) > 0) {
      for (QueuePartition partition : queue.partitions()) {
        var _ = partition.query(new QueueQuery.DueEvents(1));
      }
    }
  }

  /** A URL that was set together with a filter must not get the jobs of the previous filter. */
  private static boolean awaitsFilter(ServedQueue queue) {
    return queue.partitions().stream().anyMatch(QueuePartition::awaitsFilter);
  }

  /**
   * Returns a take for the events that the next proposal adds to a partition, if their requests can
   * start at once. Does not block.
   */
  synchronized Optional<Take> claim(PartitionId partitionId, long eventCount) {
    boolean isReady =
        phase == Phase.CAUGHT_UP
            && hasAdoptedThrottle.get()
            && !breaker().isOpen()
            && breaker.waitMs() <= 0
            && webhooks.isActive(this);
    ServedQueue queue =
        isReady
            ? definition()
                .flatMap(found -> ServedQueue.ofPartition(cluster, found, partitionId))
                .orElse(null)
            : null;
    if (queue == null || queue.queue().settings().paused()) {
      return Optional.empty();
    }
    int maxEvents = (int) Math.min(eventCount, freeSlots(queue.queue()));
    return Permissions.backgroundClaimant(queue.queue().owner())
        .call(() -> handOff(queue, maxEvents));
  }

  private Optional<Take> handOff(ServedQueue queue, int maxEvents) {
    Deque<Permit> permits = pool().acquireSpare(maxEvents);
    if (permits.isEmpty()) {
      return Optional.empty();
    }
    setPhase(Phase.TAKING);
    var memory = new MemoryReservation(pool().bodyMemory());
    TakeRequest request = nextTake(queue.queue(), permits.size(), TakeMode.NEW, memory);
    QueuePartition partition = queue.partitions().getFirst();
    AckAndTake command = request.newTake(partition.rules());
    Claimant claimant = Claimant.current();
    Consumer<CommandResult> onResult =
        result -> {
          ProposedTake proposed = ProposedTake.of(partition.key(), result);
          TakeCall call =
              () -> Optional.of(webhooks.takeEvents.receive(queue, request, command, proposed));
          Thread.startVirtualThread(() -> claimant.run(() -> startRequests(call, permits, memory)));
        };
    return Optional.of(new Take(partition.key(), command, onResult));
  }

  private Optional<Queue> definition() {
    return cluster.view().queue(name).filter(queue -> queue.id().equals(id));
  }

  /** Returns the partitions that no other node leads, or empty if the webhook was deleted. */
  private Optional<ServedQueue> localQueue() {
    return definition()
        .map(queue -> webhooks.queues.authorizedView(cluster, queue))
        .map(queue -> queue.filtered(partition -> !partition.group().hasRemoteLeader()));
  }

  /**
   * Stops reporting the endpoint as down if this node has lost the partition of its last request.
   * With a filter on a key, its other partitions have no events that would reveal a recovery.
   */
  private synchronized void forgetFailuresOfLostPartition(ServedQueue local) {
    if (local.partitions().stream().noneMatch(partition -> partition.key().equals(lastPartition))) {
      breaker.forgetFailures();
    }
  }

  private long untilDueMs(QueuePartition partition) {
    DataGroup group = partition.group();
    if (group.localLeader().isEmpty()) {
      wakeAfterElection.accept(group.number());
      return OnDemandTask.IDLE;
    }
    long delayMs = partition.query(new QueueQuery.UntilDueMs()).orElse(OnDemandTask.RETRY_MS);
    // Without pending events, the delay is the time from now until NEVER.
    return delayMs > QueueState.NEVER / 2 ? OnDemandTask.IDLE : Math.min(delayMs, MAX_WAIT_MS);
  }

  /** Waits for capacity, starts requests, and returns the milliseconds until the next run. */
  private long send(Queue queue) {
    RequestPool pool = pool();
    int slots = freeSlots(queue);
    int ahead = pool.hasSpareMemory() ? wantedAhead(queue) : 0;
    if (slots + ahead == 0) {
      return OnDemandTask.IDLE; // The end of a request wakes the sender.
    }
    Deque<Permit> permits =
        slots == 0 ? new ArrayDeque<>() : pool.acquire(slots, hasRunningRequests());
    int maxEvents = permits.size() < slots ? permits.size() : slots + ahead;
    if (maxEvents == 0) {
      return OnDemandTask.RETRY_MS;
    }
    var memory = new MemoryReservation(pool.bodyMemory());
    setPhase(Phase.TAKING);
    if (!startRequests(() -> take(maxEvents, slots, memory), permits, memory)) {
      backOff();
    }
    return 0;
  }

  private Optional<TakeResult> take(int maxEvents, int slots, MemoryReservation memory)
      throws InterruptedException {
    // The webhook may have changed during the wait for capacity.
    ServedQueue queue = localQueue().orElse(null);
    if (queue == null || !webhooks.isActive(this) || awaitsFilter(queue)) {
      return Optional.empty();
    }
    QueuePartition partition = partitionToTakeAhead(queue).orElse(null);
    TakeRequest request =
        nextTake(
            queue.queue(), maxEvents, partition == null ? TakeMode.NEW : TakeMode.AHEAD, memory);
    TakeResult result =
        partition == null
            ? webhooks.takeEvents.take(queue, request)
            : webhooks.takeEvents.takeFrom(queue, partition, request);
    synchronized (this) {
      List<QueueEvent> events = result.events();
      backlogPartition =
          events.size() >= Math.max(1, slots) ? events.getFirst().partition().key() : null;
    }
    return Optional.of(result);
  }

  /**
   * Queues a request for each event of a take, and ends the phase {@code TAKING}. Closes the
   * permits and the memory. Returns false if the take has failed.
   */
  private boolean startRequests(TakeCall call, Deque<Permit> permits, MemoryReservation memory) {
    List<Taken> taken = new ArrayList<>();
    try {
      Optional<TakeResult> result = call.run();
      for (QueueEvent event : result.map(TakeResult::events).orElse(List.of())) {
        LeasedEvent leased = LeasedEvent.of(event);
        Optional<WebhookMessage> message = WebhookMessage.of(event);
        if (message.isPresent()) {
          taken.add(new Taken(message.get(), leased));
        } else {
          String reason = "the headers exceed " + RequestHeaders.MAX_EVENT_CHARS + " characters";
          acks.add(leased.rejected(reason), /* mayDefer= */ false);
        }
      }
      return result.flatMap(TakeResult::error).isEmpty();
    } catch (InterruptedException e) {
      return false; // The server is shutting down.
    } finally {
      var _ =
          CompletableFuture.allOf(
                  taken.stream().map(Taken::released).toArray(CompletableFuture<?>[]::new))
              .thenRun(memory::close);
      endTake(taken, permits);
    }
  }

  private synchronized void endTake(List<Taken> taken, Deque<Permit> permits) {
    for (Taken each : taken) {
      waiting.add(each);
      window.onTaken(each.message().body().length);
    }
    startWaiting(permits);
    // A crash would make a dead letter of a last attempt that waits. It comes in a take of its own.
    if (!waiting.isEmpty() && waiting.getLast().isLastAttempt()) {
      giveBack(waiting.removeLast());
      nextTakeAhead = takeCount + 2 * RETRIES_FIRST_ONE_IN;
    }
    setPhase(Phase.CHECKING);
    wake();
  }

  /** Waits without reacting to wakeups, because a take that returns its events causes one. */
  private static void backOff() {
    try {
      Thread.sleep(OnDemandTask.RETRY_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized RequestPool pool() {
    if (isSlow) {
      return webhooks.slowPool;
    }
    int maxInFlight =
        definition().map(queue -> queue.settings().delivery().maxInFlight()).orElse(0);
    return maxInFlight > RequestWindow.DEFAULT_SLOTS ? webhooks.largePool : webhooks.responsivePool;
  }

  /** Returns false if a hand-off is in progress. */
  private synchronized boolean tryEnter(Phase next) {
    if (phase != Phase.TAKING) {
      phase = next;
    }
    return phase == next;
  }

  private synchronized void setPhase(Phase next) {
    phase = next;
    notifyAll();
  }

  private synchronized boolean hasRunningRequests() {
    return !inFlight.isEmpty();
  }

  private synchronized int freeSlots(Queue queue) {
    return window.freeSlots(queue.settings(), breaker().isOpen());
  }

  private synchronized int wantedAhead(Queue queue) {
    return takeCount < nextTakeAhead ? 0 : window.wantedAhead(queue.settings(), breaker().isOpen());
  }

  private synchronized TakeRequest nextTake(
      Queue queue, int maxEvents, TakeMode mode, MemoryReservation memory) {
    takeCount++;
    // An event that has failed before may fail again, which would say nothing about the endpoint.
    boolean prefersUntried = breaker.isOpen() || takeCount % RETRIES_FIRST_ONE_IN != 0;
    int maxBytes =
        maxEvents > freeSlots(queue)
            ? RequestWindow.maxBytesWithAhead(queue.settings())
            : RequestWindow.maxHeldBytes(queue.settings());
    var limits = new ReadLimits(maxEvents, maxBytes, Duration.ZERO, memory);
    long lease = (Lease.randomId() & ~WORKER_TAG_MASK) | leaseTag;
    return new TakeRequest(lease, mode, Map.of(), limits, _ -> {}, prefersUntried, false, false);
  }

  /**
   * Starts the waiting requests for which there are slots, and gives back the events that may no
   * longer be sent. Uses these permits first, and closes the rest.
   */
  private synchronized void startWaiting(Deque<Permit> permits) {
    while (!waiting.isEmpty()) {
      Taken next = waiting.getFirst();
      boolean mayStart = mayStart(next);
      if (mayStart
          && inFlight.size()
              >= RequestWindow.slots(
                  next.event().partition().queue().settings(), breaker.isOpen())) {
        break;
      }
      if (mayStart && permits.isEmpty()) {
        permits.addAll(pool().acquireSpare(1));
      }
      if (mayStart && !permits.isEmpty()) {
        start(waiting.pop(), permits.pop());
      } else if (mayStart && !inFlight.isEmpty()) {
        break;
      } else {
        giveBack(waiting.pop());
      }
    }
    permits.forEach(Permit::close);
  }

  private synchronized boolean mayStart(Taken taken) {
    return !webhooks.isStopped()
        && breaker().waitMs() <= 0
        && !taken.isStalled()
        && definition().equals(Optional.of(taken.event().partition().queue()));
  }

  private synchronized void start(Taken taken, Permit permit) {
    inFlight.add(taken);
    lastPartition = taken.event().partition().key();
    // A late response must have no effect on the breaker that a reset has created.
    CircuitBreaker admittedBy = breaker;
    boolean isProbe = breaker.isOpen();
    Runnable request =
        () -> {
          try {
            deliver(taken, admittedBy, isProbe);
          } catch (RuntimeException | Error e) {
            LOG.error("webhook delivery failed unexpectedly: name={}", name, e);
          } finally {
            permit.close();
            finish(taken);
          }
        };
    Claimant claimant = Claimant.current();
    Thread.startVirtualThread(() -> claimant.run(request));
  }

  private synchronized void finish(Taken taken) {
    inFlight.remove(taken);
    release(taken);
    startWaiting(new ArrayDeque<>());
    notifyAll();
    if (waiting.isEmpty() || wantedAhead(taken.event().partition().queue()) > 0) {
      wake();
    }
  }

  private synchronized void giveBack(Taken taken) {
    acks.add(taken.event().returned(), /* mayDefer= */ false);
    release(taken);
  }

  private synchronized void release(Taken taken) {
    window.onReleased(taken.message().body().length);
    taken.released().complete(null);
  }

  private void deliver(Taken taken, CircuitBreaker admittedBy, boolean isProbe) {
    LeasedEvent event = taken.event();
    Exchange exchange;
    try {
      exchange =
          webhooks.client.post(event.partition().queue().webhook().orElseThrow(), taken.message());
    } catch (ServiceException e) {
      // Too many DNS lookups are unfinished, so no attempt was made.
      backOff();
      acks.add(event.returned(), /* mayDefer= */ false);
      return;
    }
    record(exchange, admittedBy, isProbe);
    DeliveryAttempt attempt = exchange.attempt();
    DeliveryOutcome outcome = DeliveryOutcome.of(attempt);
    webhooks.countRequest(outcome);
    boolean isReturned =
        switch (outcome) {
          case ACCEPTED, REJECTED -> false;
          // Probes and retries count, or an event that is always throttled would never finish.
          case THROTTLED -> !isProbe && event.range().deliveries() == 1;
          case UNAVAILABLE -> isDownForAllNodes(admittedBy) && pause(attempt);
          case GONE -> !isCurrent(admittedBy) || pause(attempt);
        };
    AckType onFailure = isReturned ? AckType.RETURN : AckType.RELEASE;
    boolean isAccepted = outcome == DeliveryOutcome.ACCEPTED;
    acks.add(
        event.attempted(isAccepted ? AckType.ACCEPT : onFailure, exchange),
        isAccepted && isCaughtUp() && !event.partition().isAcceptanceUrgent());
  }

  private synchronized boolean isCaughtUp() {
    return phase == Phase.CAUGHT_UP && waiting.isEmpty();
  }

  /** Returns whether no node has reached the endpoint for {@link #PAUSE_AFTER_DOWNTIME}. */
  private boolean isDownForAllNodes(CircuitBreaker local) {
    return local.downtime().compareTo(PAUSE_AFTER_DOWNTIME) > 0
        && !webhooks.hasRespondedSince(
            id, webhooks.client.clock.instant().minus(PAUSE_AFTER_DOWNTIME));
  }

  /** Pauses the webhook, and returns whether that succeeded. */
  private boolean pause(DeliveryAttempt attempt) {
    ServedQueue served = localQueue().orElse(null);
    if (served == null) {
      return false;
    }
    try {
      webhooks.queues.alter(served, queue -> queue.with(queue.settings().withPaused(true)));
    } catch (ServiceException e) {
      return false;
    }
    LOG.warn("webhook paused: name={} reason={}", name, attempt.detail());
    webhooks.resetOnAllNodes(id);
    return true;
  }

  /** Records the result of a request. If it was throttled, blocks to notify the other nodes. */
  void record(Exchange exchange, CircuitBreaker admittedBy, boolean isProbe) {
    DeliveryAttempt attempt = exchange.attempt();
    DeliveryOutcome outcome = DeliveryOutcome.of(attempt);
    boolean wasDown;
    boolean isDown;
    synchronized (this) {
      isSlow = exchange.duration().compareTo(SLOW_REQUEST) >= 0;
      window.onResponse(exchange.duration());
      if (outcome != DeliveryOutcome.UNAVAILABLE) {
        lastResponse = attempt;
      }
      wasDown = admittedBy.isDown();
      admittedBy.record(attempt, isProbe);
      isDown = admittedBy.isDown();
    }
    if (isDown && !wasDown) {
      LOG.warn("webhook endpoint is down: name={} reason={}", name, attempt.detail());
    } else if (wasDown && !isDown) {
      LOG.info("webhook endpoint responds again: name={}", name);
    }
    if (outcome == DeliveryOutcome.THROTTLED && isCurrent(admittedBy)) {
      webhooks.throttleOtherNodes(id, admittedBy.throttledForMs());
    }
  }

  /** Returns the breaker of the webhook's current URL. A new URL starts with a new breaker. */
  synchronized CircuitBreaker breaker() {
    String currentUrl =
        cluster.view().queue(name).flatMap(Queue::webhook).map(Webhook::url).orElse(url);
    if (!currentUrl.equals(url)) {
      url = currentUrl;
      resetBreaker();
    }
    return breaker;
  }

  private boolean isCurrent(CircuitBreaker candidate) {
    return candidate.equals(breaker());
  }

  /** Forgets that the endpoint was slow or down, or asked for a wait. */
  synchronized void resetBreaker() {
    breaker = newBreaker();
    isSlow = false;
    wake();
  }

  private static CircuitBreaker newBreaker() {
    return new CircuitBreaker(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  /** Returns the latest attempt of this node that reached the endpoint. */
  synchronized Optional<DeliveryAttempt> lastResponse() {
    return Optional.ofNullable(lastResponse);
  }

  /** Returns the state according to this node's breaker, which is never {@code PAUSED}. */
  WebhookState state() {
    CircuitBreaker current = breaker();
    return WebhookState.of(current.isDown(), current.throttledForMs());
  }

  /**
   * Waits for the running take, requests and acknowledgements, and returns the remaining events.
   *
   * @param deadlineNanos on the {@link System#nanoTime} scale
   */
  List<LeasedEvent> drain(long deadlineNanos) throws InterruptedException {
    List<LeasedEvent> remaining = awaitResponses(deadlineNanos);
    acks.awaitIdle(deadlineNanos);
    return remaining;
  }

  private synchronized List<LeasedEvent> awaitResponses(long deadlineNanos)
      throws InterruptedException {
    while ((phase == Phase.TAKING || !inFlight.isEmpty())
        && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return Stream.concat(inFlight.stream(), waiting.stream()).map(Taken::event).toList();
  }

  private static String urlOf(Queue queue) {
    return queue.webhook().orElseThrow().url();
  }
}
