package io.ottla.service.webhook;

import io.ottla.platform.memory.Claimant;
import io.ottla.service.queue.QueuePartition;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.webhook.LoggedAttempt;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the acknowledgements and attempts of one webhook in the background. Each partition has
 * one batch in flight, and what arrives meanwhile forms the next. If a batch fails, its events are
 * redelivered after their leases have expired. Thread-safe; the monitor guards the backlogs.
 */
final class AckBatcher {
  private static final Logger LOG = LoggerFactory.getLogger(AckBatcher.class);

  /** Keeps a batch of the largest attempts below the size of an append. */
  private static final int MAX_BATCH = 256;

  private final Runnable afterBatch;

  /** A partition has an entry while its thread runs. */
  private final Map<QueueKey, Backlog> backlogs = new HashMap<>();

  /** The outcome of one event. */
  record Outcome(QueuePartition partition, Ack ack, Optional<LoggedAttempt> attempt) {}

  private static final class Backlog {
    final Deque<Outcome> outcomes = new ArrayDeque<>();

    /** Whether the first batch may wait briefly for a proposal to share. */
    volatile boolean mayDefer;
  }

  /** Creates an idle batcher. The callback must not block, and is called without the monitor. */
  AckBatcher(Runnable afterBatch) {
    this.afterBatch = afterBatch;
  }

  /**
   * Queues an outcome. Does not block.
   *
   * @param mayDefer whether nothing waits for it
   */
  synchronized void add(Outcome outcome, boolean mayDefer) {
    QueueKey key = outcome.partition().key();
    Backlog backlog = backlogs.get(key);
    if (backlog == null) {
      backlog = start(key);
      backlog.mayDefer = mayDefer;
    } else if (backlog.mayDefer && !mayDefer) {
      backlog.mayDefer = false;
      outcome.partition().group().accumulator().flushDeferred();
    }
    backlog.outcomes.add(outcome);
  }

  private Backlog start(QueueKey key) {
    var backlog = new Backlog();
    backlogs.put(key, backlog);
    Claimant claimant = Claimant.current();
    Thread.startVirtualThread(() -> claimant.run(() -> commitAll(key, backlog)));
    return backlog;
  }

  private void commitAll(QueueKey key, Backlog backlog) {
    for (List<Outcome> batch = poll(key); !batch.isEmpty(); batch = poll(key)) {
      try {
        AttemptLogs.append(
            batch.getLast().partition(),
            batch.stream().flatMap(outcome -> outcome.attempt().stream()).toList(),
            coalescedAcks(batch),
            () -> backlog.mayDefer);
      } catch (RuntimeException | Error e) {
        LOG.error("webhook acknowledgement failed unexpectedly: key={}", key, e);
      }
      backlog.mayDefer = false;
      afterBatch.run();
    }
  }

  private synchronized List<Outcome> poll(QueueKey key) {
    Deque<Outcome> outcomes = backlogs.get(key).outcomes;
    if (outcomes.isEmpty()) {
      backlogs.remove(key);
      notifyAll();
    }
    List<Outcome> batch = new ArrayList<>();
    while (!outcomes.isEmpty() && batch.size() < MAX_BATCH) {
      batch.add(outcomes.pop());
    }
    return batch;
  }

  /** Joins the acceptances of adjacent events. Failures stay apart, so each gets its own jitter. */
  private static List<Ack> coalescedAcks(List<Outcome> batch) {
    List<Ack> acks = new ArrayList<>();
    for (Ack ack :
        batch.stream().map(Outcome::ack).sorted(Comparator.comparingLong(Ack::first)).toList()) {
      Ack last = acks.isEmpty() ? null : acks.getLast();
      if (last != null
          && last.type() == AckType.ACCEPT
          && ack.type() == AckType.ACCEPT
          && last.lease() == ack.lease()
          && last.end() == ack.first()) {
        acks.set(acks.size() - 1, new Ack(AckType.ACCEPT, ack.lease(), last.first(), ack.end()));
      } else {
        acks.add(ack);
      }
    }
    return acks;
  }

  synchronized boolean isIdle() {
    return backlogs.isEmpty();
  }

  /** Blocks until all outcomes are committed, or until a {@link System#nanoTime}. */
  synchronized void awaitIdle(long deadlineNanos) throws InterruptedException {
    while (!isIdle() && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }
}
