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
import io.ottla.service.webhook.WebhookClient.TargetAnswer;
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
 * The worker of one webhook, for the partitions that this node leads. Thread-safe; the monitor
 * guards all variables.
 */
final class WebhookSender {
  /** The specification's pauses after each failed delivery. */
  static final List<Integer> RETRY_SECONDS =
      List.of(5, 300, 1800, 7200, 18_000, 36_000, 50_400, 72_000, 86_400);

  private static final Logger LOG = LoggerFactory.getLogger(WebhookSender.class);
  private static final int MOST_REQUESTS = 10;
  private static final int MOST_BYTES = 256 * 1024;
  private static final int DOWN_AFTER = 20;
  static final int ANSWERS_KEPT = 20;
  private static final Duration PAUSE_AFTER = Duration.ofDays(5);
  private static final Duration WAIT = Duration.ofSeconds(30);

  private final Webhooks shared;
  private final ServedQueue first;
  private final Deque<TargetAnswer> answers = new ArrayDeque<>();
  private int requests;
  private long bytes;
  private int failures;
  private long wellNanos;
  private long nextNanos = System.nanoTime();

  WebhookSender(Webhooks shared, ServedQueue queue) {
    this.shared = shared;
    this.first = queue;
  }

  /**
   * Takes events, and starts their requests. Returns false when this sender is not needed any more.
   */
  boolean turn() throws InterruptedException {
    int free = awaitRoom();
    ServedQueue queue = first.current().filter(now -> shared.sendsFor(now.cluster())).orElse(null);
    if (queue == null || free == 0) {
      return queue != null;
    }
    var limits =
        new ReadLimits(
            queue.queue().settings().ordered() ? 1 : free,
            MOST_BYTES,
            WAIT,
            new MemoryReservation(shared.bodies));
    var request =
        new TakeRequest(
            Lease.random(), LeaseScope.ATTEMPT, Map.of(), limits, WaitingClient.PATIENT);
    List<CompletableFuture<?>> sent = new ArrayList<>();
    try {
      TakeResult taken = shared.take.take(queue, request);
      for (QueueEvent event : taken.events()) {
        sent.add(start(event.partition(), event.run(), event.offset(), WebhookMessage.of(event)));
      }
      Thread.sleep(taken.refusal().isPresent() ? 1000 : 0);
      return true;
    } catch (InterruptedException e) {
      return false; // the server stops
    } finally {
      var _ =
          CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new))
              .whenComplete((_, _) -> limits.memory().close());
    }
  }

  /** Returns how many requests may begin. If none may, it waits for a while. */
  private synchronized int awaitRoom() throws InterruptedException {
    int free = bytes >= MOST_BYTES ? 0 : (isDown() ? 1 : MOST_REQUESTS) - requests;
    long waitNanos = free <= 0 ? WAIT.toNanos() : nextNanos - System.nanoTime();
    TimeUnit.NANOSECONDS.timedWait(this, Math.min(waitNanos, WAIT.toNanos()));
    return waitNanos > 0 ? 0 : free;
  }

  private CompletableFuture<?> start(
      QueuePartition partition, DeliveryRange run, long offset, WebhookMessage message) {
    count(message, 1);
    return CompletableFuture.runAsync(
        () -> {
          try {
            deliver(partition, run, offset, message);
          } catch (RuntimeException | Error e) {
            LOG.error("webhook failed: name={}", partition.queue().name(), e);
          } finally {
            count(message, -1);
          }
        },
        Thread::startVirtualThread);
  }

  private synchronized void count(WebhookMessage message, int sign) {
    requests += sign;
    bytes += (long) sign * message.body().length;
    notifyAll();
  }

  private void deliver(
      QueuePartition partition, DeliveryRange run, long offset, WebhookMessage message) {
    TargetAnswer answer =
        shared.connection.post(partition.queue().webhook().orElseThrow(), message);
    AckType verdict = answer.status() / 100 == 2 ? AckType.ACCEPT : AckType.RELEASE;
    if (note(answer).compareTo(PAUSE_AFTER) > 0 || answer.status() == 410) {
      LOG.warn("webhook paused: name={} reason={}", partition.queue().name(), answer.detail());
      verdict =
          shared.queues.alter(first, WebhookSender::paused) instanceof ServiceResult.Ok
              ? AckType.UNDO
              : verdict;
    }
    int seconds = RETRY_SECONDS.get(Math.min(run.deliveries(), RETRY_SECONDS.size()) - 1);
    long delayMs =
        Math.max(answer.retryAfterMs(), seconds * ThreadLocalRandom.current().nextLong(900, 1101));
    var _ =
        partition.ack(
            List.of(new Ack(verdict, run.lease(), offset, offset + 1, delayMs, answer.detail())));
  }

  private static Queue paused(Queue queue) {
    QueueSettings old = queue.settings();
    return queue.with(
        new QueueSettings(old.fromMs(), old.leaseMs(), old.maxDeliveries(), old.ordered(), true));
  }

  /** Notes an answer, and returns for how long the target has been down. */
  synchronized Duration note(TargetAnswer answer) {
    answers.addFirst(answer);
    if (answers.size() > ANSWERS_KEPT) {
      answers.removeLast();
    }
    failures = answer.status() / 100 == 2 ? 0 : failures + 1;
    // The requests that were under way when it went down do not lengthen the pause.
    long seconds = Math.min(300, 5L << Math.clamp(failures - DOWN_AFTER - MOST_REQUESTS, 0, 6));
    nextNanos = System.nanoTime() + (isDown() ? TimeUnit.SECONDS.toNanos(seconds) : 0);
    wellNanos = isDown() ? wellNanos : System.nanoTime();
    notifyAll();
    return Duration.ofNanos(System.nanoTime() - wellNanos);
  }

  synchronized boolean isDown() {
    return failures >= DOWN_AFTER;
  }

  synchronized List<TargetAnswer> answers() {
    return List.copyOf(answers);
  }
}
