package io.ottla.service.queue;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.WorkerWaitQueues.Reservation;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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

  private final PartitionRotation rotation = new PartitionRotation();
  private final WorkerWaitQueues waitQueues = new WorkerWaitQueues();
  private final QueueReader reader;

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
   * the request's maximum wait elapses or the client disconnects.
   */
  public TakeResult take(ServedQueue queue, TakeRequest request) throws InterruptedException {
    TakeOperation operation = new TakeOperation(queue, request);
    operation.acknowledgeAndTake();
    operation.awaitEvents();
    return new TakeResult(
        operation.ackResults,
        operation.events,
        Optional.ofNullable(operation.needsEvents() ? operation.bucketError : operation.error));
  }

  /** The state of a single take. Confined to the request's thread. */
  private final class TakeOperation {
    private final TakeRequest request;
    private final int maxEvents;
    private final long deadlineNanos;
    private final Map<QueueKey, AckAndTakeResult> ackResults = new HashMap<>();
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
    private @Nullable ServiceError error;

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

    /** Applies all acknowledgements and takes the events that are immediately available. */
    void acknowledgeAndTake() {
      boolean takes = maxEvents > 0 && !queue.queue().settings().paused();
      List<QueuePartition> ackPartitions =
          queue.partitions().stream().filter(partition -> !acksOf(partition).isEmpty()).toList();
      QueuePartition next =
          takes && !ackPartitions.isEmpty()
              ? rotation.select(queue, ackPartitions, maxEvents)
              : null;
      for (QueuePartition partition : ackPartitions) {
        if (error == null && (next == null || !next.key().equals(partition.key()))) {
          unwrapOrSaveError(partition.ack(acksOf(partition)))
              .ifPresent(result -> onAcknowledged(partition, result));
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
      // Otherwise, waiting begins with the same search.
      if (takes && needsEvents() && (next == null || !request.limits().maxWait().isPositive())) {
        takeFromAnyPartition();
      }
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
      takeFromPartition(partition, acksOf(partition), mode);
      if (events.isEmpty()) {
        rotation.onEmpty(queue, partition);
      }
    }

    /** Returns the partition in which an earlier attempt has leased events, if there is one. */
    private Optional<QueuePartition> findLease() {
      var query = new QueueQuery.HoldsLease(request.lease());
      var holdsLease = queue.batchedQuery(query);
      if (queue.partitions().stream().map(holdsLease).anyMatch(Optional::isEmpty)) {
        // Wait for all partitions, since any of them may hold the lease.
        var _ = queue.awaitReady();
        holdsLease = queue.batchedQuery(query);
      }
      for (QueuePartition partition : queue.partitions()) {
        if (holdsLease.apply(partition).orElse(false)) {
          return Optional.of(partition);
        }
      }
      return Optional.empty();
    }

    private void takeFromAnyPartition() {
      int startIndex = ThreadLocalRandom.current().nextInt();
      Reservation reservation =
          waitQueues.reserve(preferredPartitions(), startIndex, maxEvents, true);
      if (reservation != null) {
        try {
          takeFromPartition(reservation.partition(), List.of(), request.mode());
        } finally {
          waitQueues.release(reservation);
        }
      }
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
      CompletableFuture<Done> disconnected = new CompletableFuture<>();
      if (shouldWait) {
        request.client().onDisconnect(() -> disconnected.complete(Done.DONE));
      } else if (needsEvents()
          && queue.queue().settings().isScanned()
          && queue.queue().webhook().isEmpty()) {
        ScannedQueues.awaitScan(queue);
      }
      while (needsEvents() && !disconnected.isDone() && refreshQueue()) {
        Reservation reservation =
            shouldWait && bucketError == null
                ? waitQueues.await(queue, maxEvents, deadlineNanos, disconnected)
                : waitQueues.reserve(queue, 0, maxEvents, false);
        if (reservation != null) {
          try {
            boolean hasLeased = takeFromPartition(reservation.partition(), List.of(), TakeMode.NEW);
            waitQueues.onTake(reservation, hasLeased);
          } finally {
            waitQueues.release(reservation);
          }
        }
        // A reservation yields no events if another worker took them first or the log has a gap. In
        // that case, keep retrying for a short time past the deadline.
        long graceNanos = reservation == null ? 0 : TimeUnit.SECONDS.toNanos(1);
        if (System.nanoTime() - deadlineNanos >= graceNanos
            || (reservation == null && bucketError != null)) {
          return;
        }
      }
    }

    private boolean needsEvents() {
      return maxEvents > 0 && events.isEmpty() && error == null;
    }

    /**
     * Reloads the queue's metadata. Returns false and saves the error if the queue was deleted or
     * is unavailable.
     */
    private boolean refreshQueue() {
      Optional<ServedQueue> current = queue.refresh();
      queue = current.orElse(queue);
      if (current.isEmpty()) {
        unwrapOrSaveError(Queues.notFound(queue.queue().name()));
      } else if (!queue.isAnyPartitionReady()) {
        unwrapOrSaveError(queue.awaitReady());
      }
      return error == null;
    }

    /** Returns whether any offsets were leased, even if they had no events to deliver. */
    private boolean takeFromPartition(QueuePartition partition, List<Ack> acks, TakeMode mode) {
      ReadLimits limits =
          request.isConcurrent() && partition.rules().ordered()
              ? request.limits().withMaxEvents(1)
              : request.limits();
      AckAndTake command =
          new AckAndTake(
              partition.rules(),
              request.lease(),
              Math.max(limits.maxEvents(), minOffsetsToLease),
              mode,
              request.prefersUntried(),
              acks,
              ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE),
              request.isLeaseTagged());
      Optional<AckAndTakeResult> result = unwrapOrSaveError(partition.ackAndTake(command));
      if (result.isPresent()) {
        onAcknowledged(partition, result.get());
        if (result.get().isSuspect() && !confirmIsolation(partition, command, result.get())) {
          return false;
        }
        events =
            unwrapOrSaveError(reader.readLeased(partition, command, result.get(), limits))
                .orElse(events);
        if (error != null
            && error.code() == ErrorCode.BUCKET_UNAVAILABLE
            && !partition.rules().ordered()) {
          bucketError = error;
          error = null;
        }
        if (events.isEmpty() && !result.get().delivered().isEmpty()) {
          minOffsetsToLease = Math.min(2 * command.maxEvents(), Lease.MAX_EVENTS);
        }
      }
      return result.isPresent() && !result.get().delivered().isEmpty();
    }

    /** Returns whether a take may deliver its suspect, and otherwise withdraws it. */
    private boolean confirmIsolation(
        QueuePartition partition, AckAndTake take, AckAndTakeResult taken) {
      // The worker's own view may lack partitions, as that of a Kafka broker does.
      ServedQueue others =
          ServedQueue.of(
              queue.cluster(), queue.queue(), other -> !other.key().equals(partition.key()));
      if (others
          .queryAll(new QueueQuery.HasSuspectInFlight())
          .toOptional()
          .filter(inFlight -> !inFlight.contains(true))
          .isPresent()) {
        return true;
      }
      long maxDelayMs = SUSPECT_DELAY_MS_PER_PARTITION * (others.partitions().size() + 1);
      long delayMs = ThreadLocalRandom.current().nextLong(maxDelayMs / 2, maxDelayMs);
      long offset = taken.delivered().getFirst().first();
      var defer = new Ack(AckType.DEFER, take.lease(), offset, offset + 1, delayMs, "");
      // If this fails, the event is redelivered when the lease expires.
      var _ = partition.ackAndTake(take.withdrawal(List.of(defer)));
      return false;
    }

    private <T> Optional<T> unwrapOrSaveError(ServiceResult<T> result) {
      if (result instanceof ServiceResult.Rejected<T>(ServiceError cause)) {
        error = cause;
      }
      return result instanceof ServiceResult.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
    }
  }
}
