package io.ottla.service.queue;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.WorkerWaitQueues.Reservation;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueState.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Applies a worker's acks, and gives it events. Usually both are one entry. Thread-safe. */
public final class TakeEvents {
  /** One request in so many leaves the partition of its acks, so that no other one starves. */
  private static final int ROAM_ONE_IN = 8;

  private final WorkerWaitQueues lines = new WorkerWaitQueues();
  private final QueueReader reader;

  public TakeEvents(QueueReader reader) {
    this.reader = reader;
  }

  /** The requests that share a lease. */
  public enum LeaseScope {
    /** Only this one. */
    ATTEMPT,
    /** This one and its repetitions, which get the same events. */
    REQUEST,
    /** All of a session. */
    SESSION
  }

  /**
   * A request of a worker.
   *
   * @param acks the acks for partitions of the queue
   * @param limits with {@code maxEvents} 0, nothing is taken
   */
  public record TakeRequest(
      long lease,
      LeaseScope scope,
      Map<QueueKey, List<Ack>> acks,
      ReadLimits limits,
      WaitingClient client) {}

  /**
   * The answer to a worker.
   *
   * @param acked the results of those acks that are known to be committed
   * @param events events of one partition, in the order of their offsets
   * @param refusal what has ended the request early; there are no events then
   */
  public record TakeResult(
      Map<QueueKey, AckAndTakeResult> acked,
      List<QueueEvent> events,
      Optional<ServiceError> refusal) {}

  /** Finishes, and then takes. A wait ends as soon as there is one event. */
  public TakeResult take(ServedQueue queue, TakeRequest request) throws InterruptedException {
    Taking taking = new Taking(queue, request);
    taking.begin();
    taking.awaitEvents();
    return new TakeResult(taking.acked, taking.events, Optional.ofNullable(taking.refusal));
  }

  /** One request. Used by its own thread. */
  private final class Taking {
    private final TakeRequest request;
    private final int maxEvents;
    private final long deadlineNanos;
    private final Map<QueueKey, AckAndTakeResult> acked = new HashMap<>();
    private ServedQueue queue;

    /**
     * The offsets to lease next. They double in a gap, such as an aborted transaction. What is too
     * much goes back.
     */
    private int reach;

    private List<QueueEvent> events = List.of();
    private @Nullable ServiceError refusal;

    Taking(ServedQueue queue, TakeRequest request) {
      this.queue = queue;
      this.request = request;
      this.maxEvents = request.limits().maxEvents();
      this.reach = maxEvents;
      this.deadlineNanos = System.nanoTime() + request.limits().maxWait().toNanos();
    }

    /** Applies all acks, and takes what is there. */
    void begin() {
      List<QueuePartition> acking = queue.only(one -> !acksOf(one).isEmpty()).partitions();
      Reservation first =
          maxEvents == 0 || queue.queue().settings().paused() ? null : choose(acking);
      try {
        for (QueuePartition partition : acking) {
          if (refusal == null
              && (first == null || !first.partition().key().equals(partition.key()))) {
            note(partition.ack(acksOf(partition)))
                .ifPresent(done -> acked.put(partition.key(), done));
          }
        }
        if (first != null && refusal == null) {
          work(first.partition(), acksOf(first.partition()), request.scope() == LeaseScope.REQUEST);
        }
      } finally {
        if (first != null) {
          lines.free(first);
        }
      }
    }

    private List<Ack> acksOf(QueuePartition partition) {
      return request.acks().getOrDefault(partition.key(), List.of());
    }

    private boolean awaitsAcks(QueuePartition partition) {
      return partition.look(new QueueQuery.AwaitsAck(acksOf(partition).getFirst())).orElse(false);
    }

    /** Chooses the partition of an earlier attempt, or one that has events, or that of the acks. */
    private @Nullable Reservation choose(List<QueuePartition> acking) {
      if (request.scope() == LeaseScope.REQUEST && acking.stream().noneMatch(this::awaitsAcks)) {
        var _ = queue.whenReady(); // any partition may have the events of an earlier attempt
        var holds = queue.look(new QueueQuery.HoldsLease(request.lease()));
        for (QueuePartition partition : queue.partitions()) {
          if (holds.apply(partition).orElse(false)) {
            return new Reservation(partition, 0);
          }
        }
      }
      int random = ThreadLocalRandom.current().nextInt();
      boolean roams = acking.isEmpty() || random % ROAM_ONE_IN == 0;
      int index = roams ? random / ROAM_ONE_IN : queue.partitions().indexOf(acking.getFirst());
      Reservation found = lines.reserve(queue, index, maxEvents, true);
      return found != null || acking.isEmpty() ? found : new Reservation(acking.getFirst(), 0);
    }

    void awaitEvents() throws InterruptedException {
      boolean waits = isUnserved() && request.limits().maxWait().isPositive();
      CompletableFuture<Done> ended = new CompletableFuture<>();
      if (waits) {
        request.client().whenGone(() -> ended.complete(Done.DONE));
      }
      while (isUnserved() && !ended.isDone() && refresh()) {
        Reservation next =
            waits
                ? lines.await(queue, maxEvents, deadlineNanos, ended)
                : lines.reserve(queue, 0, maxEvents, false);
        if (next != null) {
          try {
            work(next.partition(), List.of(), false);
          } finally {
            lines.free(next);
          }
        }
        // Another worker may have been quicker, or the log has a gap. That is worth another
        // attempt.
        long graceNanos = next == null ? 0 : TimeUnit.SECONDS.toNanos(1);
        if (System.nanoTime() - deadlineNanos >= graceNanos) {
          return;
        }
      }
    }

    private boolean isUnserved() {
      return maxEvents > 0 && events.isEmpty() && refusal == null;
    }

    /** Returns whether the queue still exists, and can say whether it has events. */
    private boolean refresh() {
      Optional<ServedQueue> now = queue.current();
      queue = now.orElse(queue);
      if (now.isEmpty()) {
        note(Queues.notFound(queue.queue().name()));
      } else if (queue.partitions().stream().noneMatch(QueuePartition::isReady)) {
        note(queue.whenReady());
      }
      return refusal == null;
    }

    private void work(QueuePartition partition, List<Ack> acks, boolean again) {
      AckAndTake work = new AckAndTake(partition.rules(), request.lease(), reach, again, acks);
      Optional<AckAndTakeResult> result =
          note(partition.work(work, request.scope() != LeaseScope.SESSION));
      if (result.isPresent()) {
        acked.putIfAbsent(partition.key(), result.get());
        events =
            note(reader.given(partition, result.get().delivered(), request.limits()))
                .orElse(events);
        if (events.isEmpty() && !result.get().delivered().isEmpty()) {
          reach = Math.max(maxEvents, Math.min(2 * reach, Lease.MOST_EVENTS));
        }
      }
    }

    private <T> Optional<T> note(ServiceResult<T> answer) {
      if (answer instanceof ServiceResult.Rejected<T>(ServiceError refused)) {
        refusal = refused;
      }
      return answer instanceof ServiceResult.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
    }
  }
}
