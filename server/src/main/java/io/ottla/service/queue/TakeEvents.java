package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.dispatch.ProposedTake;
import io.ottla.cluster.serving.dispatch.WorkerPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies a queue worker's acknowledgements and leases new events to it, usually in a single Raft
 * entry and without a query. Thread-safe.
 *
 * <p>A request takes events only after its acknowledgements, or in the same entry. An
 * acknowledgement that ends a lease therefore shows that no earlier attempt has taken any. Other
 * requests that may be retries must first ask every partition for their lease.
 *
 * <p>While other workers are idle, no job is due, and a worker would have to wait anyway. It then
 * joins them without a search, and its acceptance waits for a proposal that it can share, unless it
 * could make a job due.
 *
 * <p>A queue has at most one <em>suspect</em> in flight, which is an event that may have crashed
 * its workers. Each partition ensures that for itself. A take that has leased a suspect then
 * queries the other partitions, and withdraws if one has a suspect in flight or cannot answer. Both
 * steps are linearizable, so of two concurrent takes at least one sees the other.
 */
public final class TakeEvents {
  /**
   * The maximum delay of a withdrawn suspect, per partition of its queue. The delay is random, so
   * that takes do not keep withdrawing because of each other.
   */
  private static final long SUSPECT_DELAY_MS_PER_PARTITION = 300;

  /** A shorter wait could end before a leader has found a job that was already due. */
  private static final Duration MIN_WAIT_WITHOUT_SEARCH = Duration.ofMillis(500);

  private final PartitionRotation rotation = new PartitionRotation();
  private final WaitingWorkers waitingWorkers = new WaitingWorkers();
  private final QueueReader reader;

  /** Completing a value ends the wait of a request, as its retry does. */
  private final Map<LeaseKey, CompletableFuture<Boolean>> waits = new ConcurrentHashMap<>();

  /** The {@link System#nanoTime} at which half of a lease from a remote leader has elapsed. */
  private final Cache<LeaseKey, Long> leaseMidpoints =
      Caffeine.newBuilder().maximumSize(2000).executor(Runnable::run).build();

  private record LeaseKey(UUID queueId, long lease) {}

  public TakeEvents(QueueReader reader) {
    this.reader = reader;
  }

  /**
   * A worker's request to acknowledge events and take new ones.
   *
   * @param lease the id under which events are leased
   * @param mode {@link TakeMode#WORKER_RETRY} if the lease belongs to a request and its retries,
   *     which receive the same events
   * @param acks the acknowledgements, by queue partition
   * @param limits the read limits; if {@code maxEvents} is 0, the request only acknowledges
   * @param prefersUntried whether an unordered queue delivers an event without a counted delivery,
   *     if any partition has one, instead of a retry
   * @param isConcurrent whether the events go to independent handlers, so that an ordered queue
   *     delivers only one
   * @param isLeaseTagged whether the lease is a result of {@link Lease#taggedId}
   */
  public record TakeRequest(
      long lease,
      TakeMode mode,
      Map<QueueKey, List<Ack>> acks,
      ReadLimits limits,
      WaitingClient client,
      boolean prefersUntried,
      boolean isConcurrent,
      boolean isLeaseTagged) {
    /** Creates a request for one handler, with no preference for untried events. */
    public TakeRequest(
        long lease,
        TakeMode mode,
        Map<QueueKey, List<Ack>> acks,
        ReadLimits limits,
        WaitingClient client) {
      this(lease, mode, acks, limits, client, false, false, false);
    }

    /** Returns a command that takes the request's events from a partition, with a new take id. */
    public AckAndTake newTake(QueueRules rules) {
      return newTake(rules, 0, TakeMode.NEW, List.of());
    }

    private AckAndTake newTake(
        QueueRules rules, int minEvents, TakeMode takeMode, List<Ack> withAcks) {
      return new AckAndTake(
          rules,
          lease,
          Math.max(limitsUnder(rules).maxEvents(), minEvents),
          takeMode,
          prefersUntried,
          withAcks,
          ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE),
          isLeaseTagged);
    }

    private ReadLimits limitsUnder(QueueRules rules) {
      return isConcurrent && rules.ordered() ? limits.withMaxEvents(1) : limits;
    }
  }

  /**
   * The result of a take.
   *
   * @param ackResults the results of the acknowledgements that are known to be committed
   * @param events the leased events, all from one partition and in offset order
   * @param error the error that ended the request early, in which case there are no events
   */
  public record TakeResult(
      Map<QueueKey, AckAndTakeResult> ackResults,
      List<QueueEvent> events,
      Optional<ServiceError> error) {}

  /**
   * Applies the acknowledgements, then takes events. Blocks until at least one event is available,
   * the request's maximum wait elapses, the client disconnects or this node receives a retry.
   */
  public TakeResult take(ServedQueue queue, TakeRequest request) throws InterruptedException {
    TakeOperation operation = new TakeOperation(queue, request);
    var key = new LeaseKey(queue.queue().id(), request.lease());
    var earlier = operation.maxEvents == 0 ? null : waits.put(key, operation.cancelled);
    if (earlier != null && request.mode() == TakeMode.WORKER_RETRY) {
      earlier.complete(true);
    }
    try {
      operation.acknowledgeAndTake();
      operation.awaitEvents();
      return operation.toResult();
    } catch (ServiceException e) {
      return operation.toFailure(e.error());
    } finally {
      waits.remove(key, operation.cancelled);
    }
  }

  /**
   * Returns whether this node has seen a take of the lease, so that a request which claims to be
   * the first was repeated by a gateway. Makes no call, and can thus miss a take on another node
   * that is waiting or not replicated here.
   */
  public boolean isKnownLocally(ServedQueue queue, long lease) {
    var key = new LeaseKey(queue.queue().id(), lease);
    return waits.containsKey(key)
        || leaseMidpoints.getIfPresent(key) != null
        || queue.partitions().stream().anyMatch(partition -> partition.localReplicaHasLease(lease));
  }

  /** Reads the events of a {@link TakeRequest#newTake} that was added to a proposal. May block. */
  public TakeResult receive(
      ServedQueue queue, TakeRequest request, AckAndTake command, ProposedTake proposed) {
    TakeOperation operation = new TakeOperation(queue, request);
    try {
      operation.receive(command, proposed);
      return operation.toResult();
    } catch (ServiceException e) {
      return operation.toFailure(e.error());
    }
  }

  /** Takes from one partition, without first asking whether it has due events. Blocks. */
  public TakeResult takeFrom(ServedQueue queue, QueuePartition partition, TakeRequest request) {
    TakeOperation operation = new TakeOperation(queue, request);
    try {
      operation.takeFromPartition(partition, List.of(), request.mode());
      return operation.toResult();
    } catch (ServiceException e) {
      return operation.toFailure(e.error());
    }
  }

  /** The state of a single take. Confined to the request's thread. */
  private final class TakeOperation {
    private final TakeRequest request;
    private final int maxEvents;
    private final long deadlineNanos;
    private final Map<QueueKey, AckAndTakeResult> ackResults = new HashMap<>();
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    private ServedQueue queue;

    /**
     * The minimum number of offsets to lease in the next attempt. Doubles while crossing a gap in
     * the log, such as an aborted transaction. Events leased beyond the request's limits are
     * released again.
     */
    private int minOffsetsToLease;

    /** Whether an acknowledgement of this attempt is known to have ended a lease. */
    private boolean hasEndedLease;

    private List<QueueEvent> events = List.of();

    /**
     * Why offloaded events were deferred. The take then tries the other due events, but does not
     * wait for more, and reports this if it finds none.
     */
    private @Nullable ServiceError bucketError;

    TakeOperation(ServedQueue queue, TakeRequest request) {
      this.queue = queue;
      this.request = request;
      this.maxEvents = request.limits().maxEvents();
      this.deadlineNanos = System.nanoTime() + request.limits().maxWait().toNanos();
    }

    TakeResult toResult() {
      return new TakeResult(
          ackResults, events, Optional.ofNullable(needsEvents() ? bucketError : null));
    }

    TakeResult toFailure(ServiceError error) {
      return new TakeResult(ackResults, List.of(), Optional.of(error));
    }

    /** Applies all acknowledgements and takes the events that are immediately available. */
    void acknowledgeAndTake() {
      boolean takes = maxEvents > 0 && !queue.queue().settings().paused();
      List<QueuePartition> ackPartitions =
          queue.partitions().stream().filter(partition -> !acksOf(partition).isEmpty()).toList();
      boolean waitsLong = request.limits().maxWait().compareTo(MIN_WAIT_WITHOUT_SEARCH) >= 0;
      WorkerPool idle =
          takes && waitsLong && ackPartitions.stream().noneMatch(this::mayMakeJobsDue)
              ? waitingWorkers.findIdle(queue).orElse(null)
              : null;
      QueuePartition next =
          takes && idle == null && !ackPartitions.isEmpty()
              ? rotation.select(queue, ackPartitions, maxEvents)
              : null;
      for (QueuePartition partition : ackPartitions) {
        if (next == null || !next.key().equals(partition.key())) {
          List<Ack> acks = acksOf(partition);
          onAcknowledged(
              partition,
              idle != null && ackPartitions.size() == 1 && mayDeferAcks(partition)
                  ? partition.ackDeferred(acks, idle::hasSpareWorkers)
                  : partition.ack(acks));
        }
      }
      boolean mayBeRetried = request.mode() == TakeMode.WORKER_RETRY;
      boolean takesWithAcks = next != null && !acksOf(next).isEmpty();
      if (next != null && takesWithAcks && needsEvents()) {
        takeInTurn(next, mayBeRetried ? TakeMode.AFTER_ACK : TakeMode.NEW);
      }
      if (takes && mayBeRetried && !hasEndedLease && needsEvents()) {
        findLease().ifPresent(holder -> takeFromPartition(holder, List.of(), request.mode()));
      }
      if (next != null && !takesWithAcks && needsEvents()) {
        takeInTurn(next, request.mode());
      }
      if (takes && needsEvents() && idle == null && (next == null || !waitsLong)) {
        if (request.limits().maxWait().isZero() && queue.queue().webhook().isEmpty()) {
          ThrottledQueues.passTurnToHighest(queue);
        }
        takeFromAny(preferredPartitions(), request.mode());
      }
    }

    private boolean mayMakeJobsDue(QueuePartition partition) {
      return partition.isAcceptanceUrgent()
          || acksOf(partition).stream().anyMatch(ack -> ack.type() != AckType.ACCEPT);
    }

    /**
     * A local leader applies deferred acknowledgements before any take. A remote one does not know
     * of them, so their leases must not be about to expire.
     */
    private boolean mayDeferAcks(QueuePartition partition) {
      long latestNanos = System.nanoTime() + Accumulator.MAX_DEFERRAL.toNanos();
      return !partition.group().hasRemoteLeader()
          || acksOf(partition).stream()
              .map(
                  ack -> leaseMidpoints.getIfPresent(new LeaseKey(queue.queue().id(), ack.lease())))
              .allMatch(midpoint -> midpoint != null && midpoint - latestNanos > 0);
    }

    private List<Ack> acksOf(QueuePartition partition) {
      return request.acks().getOrDefault(partition.key(), List.of());
    }

    private void onAcknowledged(QueuePartition partition, AckAndTakeResult result) {
      if (ackResults.putIfAbsent(partition.key(), result) == null) {
        hasEndedLease |=
            result.settledEvents() > 0
                && acksOf(partition).stream().noneMatch(ack -> ack.type() == AckType.RENEW);
      }
    }

    private void takeInTurn(QueuePartition partition, TakeMode mode) {
      try {
        takeFromPartition(partition, acksOf(partition), mode);
      } finally {
        if (events.isEmpty()) {
          rotation.onEmpty(queue, partition);
        }
      }
    }

    /** Returns the partition in which an earlier attempt has leased events, if there is one. */
    private Optional<QueuePartition> findLease() {
      var query = new QueueQuery.HoldsLease(request.lease());
      var holdsLease = queue.batchedQuery(query);
      if (queue.partitions().stream().map(holdsLease).anyMatch(Optional::isEmpty)) {
        try {
          // Wait for all partitions, since any of them may hold the lease.
          queue.awaitReady();
        } catch (ServiceException e) {
          // Search those that are ready.
        }
        holdsLease = queue.batchedQuery(query);
      }
      for (QueuePartition partition : queue.partitions()) {
        if (holdsLease.apply(partition).orElse(false)) {
          return Optional.of(partition);
        }
      }
      return Optional.empty();
    }

    /** Takes from a random partition with due events, and returns whether there was one. */
    private boolean takeFromAny(ServedQueue candidates, TakeMode mode) {
      List<QueuePartition> partitions = candidates.partitions();
      var dueEvents = candidates.batchedQuery(new QueueQuery.DueEvents(1));
      long startIndex = ThreadLocalRandom.current().nextInt();
      for (int i = 0; i < partitions.size() && !queue.queue().settings().paused(); i++) {
        QueuePartition partition = partitions.get(Math.floorMod(startIndex + i, partitions.size()));
        if (dueEvents.apply(partition).orElse(0L) > 0) {
          takeFromPartition(partition, List.of(), mode);
          return true;
        }
      }
      return false;
    }

    private ServedQueue preferredPartitions() {
      if (!request.prefersUntried()) {
        return queue;
      }
      var hasUntried = queue.batchedQuery(new QueueQuery.HasUntried());
      ServedQueue withUntried =
          queue.filtered(partition -> hasUntried.apply(partition).orElse(false));
      return withUntried.partitions().isEmpty() ? queue : withUntried;
    }

    void awaitEvents() throws InterruptedException {
      boolean shouldWait = needsEvents() && request.limits().maxWait().isPositive();
      if (shouldWait) {
        request.client().onDisconnect(() -> cancelled.complete(true));
      } else if (needsEvents() && queue.queue().webhook().isEmpty()) {
        if (queue.queue().settings().isScanned()) {
          ScannedQueues.awaitScan(queue);
        }
        ThrottledQueues.passTurn(queue);
      }
      while (needsEvents() && !cancelled.isDone()) {
        queue = queue.latest();
        if (!waitingWorkers.isServed(queue) && !queue.isAnyPartitionReady()) {
          queue.awaitReady();
        }
        boolean hasTaken =
            (bucketError == null && deadlineNanos - System.nanoTime() > 0)
                ? awaitTake()
                : takeFromAny(queue, TakeMode.NEW);
        // A take yields no events if another worker was first or the log has a gap. In that case,
        // keep retrying for a short time past the deadline.
        long graceNanos = hasTaken ? TimeUnit.SECONDS.toNanos(1) : 0;
        if (System.nanoTime() - deadlineNanos >= graceNanos || (!hasTaken && bucketError != null)) {
          return;
        }
      }
    }

    /** Returns whether a leader has proposed this worker's take before the wait has ended. */
    private boolean awaitTake() throws InterruptedException {
      QueueRules rules = ServedQueue.rulesOf(queue.queue());
      AckAndTake command = request.newTake(rules, minOffsetsToLease, TakeMode.NEW, List.of());
      Optional<ProposedTake> proposed =
          waitingWorkers.await(queue, command, deadlineNanos, cancelled);
      proposed.ifPresent(take -> receive(command, take));
      return proposed.isPresent();
    }

    void receive(AckAndTake command, ProposedTake proposed) {
      QueuePartition partition =
          queue.partitions().stream()
              .filter(each -> each.key().equals(proposed.key()))
              .findAny()
              .orElseThrow();
      AckAndTakeResult taken = proposed.result().orElseGet(() -> partition.ackAndTake(command));
      read(partition, command, taken, proposed.firstBatches());
    }

    private boolean needsEvents() {
      return maxEvents > 0 && events.isEmpty();
    }

    private void takeFromPartition(QueuePartition partition, List<Ack> acks, TakeMode mode) {
      AckAndTake command = request.newTake(partition.rules(), minOffsetsToLease, mode, acks);
      read(partition, command, partition.ackAndTake(command), Optional.empty());
    }

    private void read(
        QueuePartition partition,
        AckAndTake command,
        AckAndTakeResult taken,
        Optional<PartitionRead> firstBatches) {
      onAcknowledged(partition, taken);
      if (partition.group().hasRemoteLeader() && !taken.delivered().isEmpty()) {
        leaseMidpoints.put(
            new LeaseKey(queue.queue().id(), command.lease()),
            System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(command.rules().leaseMs() / 2));
      }
      if (taken.isSuspect() && !confirmIsolation(partition, command, taken)) {
        return;
      }
      ReadLimits limits = request.limitsUnder(partition.rules());
      try {
        events = reader.readLeased(partition, command, taken, firstBatches, limits);
      } catch (ServiceException e) {
        if (e.code() != ErrorCode.BUCKET_UNAVAILABLE || partition.rules().ordered()) {
          throw e;
        }
        bucketError = e.error();
      }
      if (events.isEmpty() && !taken.delivered().isEmpty()) {
        minOffsetsToLease = Math.min(2 * command.maxEvents(), Lease.MAX_EVENTS);
      }
    }

    /** Returns whether a take may deliver its suspect, and otherwise withdraws it. */
    private boolean confirmIsolation(
        QueuePartition partition, AckAndTake take, AckAndTakeResult taken) {
      // The worker's own view may lack partitions, as that of a Kafka broker does.
      ServedQueue others =
          ServedQueue.of(
              queue.cluster(), queue.queue(), other -> !other.key().equals(partition.key()));
      try {
        if (!others.queryAll(new QueueQuery.HasSuspectInFlight()).contains(true)) {
          return true;
        }
      } catch (ServiceException e) {
        // A partition that cannot answer may have a suspect in flight.
      }
      long maxDelayMs = SUSPECT_DELAY_MS_PER_PARTITION * (others.partitions().size() + 1);
      long delayMs = ThreadLocalRandom.current().nextLong(maxDelayMs / 2, maxDelayMs);
      long offset = taken.delivered().getFirst().first();
      var defer = new Ack(AckType.DEFER, take.lease(), offset, offset + 1, delayMs, "");
      partition.tryAckAndTake(take.withdrawal(List.of(defer)));
      return false;
    }
  }
}
