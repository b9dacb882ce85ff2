package io.ottla.service.queue;

import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.state.metadata.Queue;
import io.ottla.state.queue.QueueActivity.LastSeen;
import io.ottla.state.queue.QueueState.QueueCounts;
import java.util.Locale;
import java.util.Optional;

/** Summarizes the condition of a queue. The first constant that applies is reported. */
public enum QueueHealth {
  PAUSED,
  /** Events have expired or were dropped in the last hour. */
  LOSING_EVENTS,
  /** Jobs are ready, none is in flight, and no worker has asked for any for a minute. */
  NO_WORKERS,
  /** The queue has no memory to scan further events. */
  STALLED,
  /** The bucket has failed to supply offloaded jobs in the last minute. */
  UNREADABLE,
  /** Jobs are retrying, and none was accepted for five minutes. */
  FAILING,
  /** A failed or scheduled job holds up a partition of an ordered queue. */
  BLOCKED,
  DEAD_LETTERS,
  RETRYING,
  OK;

  private static final long LOSS_PERIOD_MS = 3_600_000;
  private static final long WORKER_PERIOD_MS = 60_000;
  private static final long UNREADABLE_PERIOD_MS = 60_000;
  private static final long ACCEPT_PERIOD_MS = 300_000;

  /**
   * Evaluates a queue at a time in epoch milliseconds.
   *
   * @param lastSeen empty to skip the conditions that depend on it
   */
  public static QueueHealth of(
      Queue queue, QueueCounts counts, Optional<LastSeen> lastSeen, boolean isBlocked, long nowMs) {

    LastSeen seen = lastSeen.orElse(new LastSeen(nowMs, nowMs, 0, 0));
    if (queue.settings().paused()) {
      return PAUSED;
    }
    if (nowMs - seen.lossMs() < LOSS_PERIOD_MS) {
      return LOSING_EVENTS;
    }
    boolean needsWorker = queue.webhook().isEmpty() && counts.ready() > 0 && counts.inFlight() == 0;
    if (needsWorker && nowMs - seen.workerMs() > WORKER_PERIOD_MS) {
      return NO_WORKERS;
    }
    if (counts.scanOrNone().stalledPartitions() > 0) {
      return STALLED;
    }
    if (counts.unfinished() > 0 && nowMs - seen.unreadableMs() < UNREADABLE_PERIOD_MS) {
      return UNREADABLE;
    }
    if (counts.retrying() > 0 && nowMs - seen.acceptMs() > ACCEPT_PERIOD_MS) {
      return FAILING;
    }
    if (isBlocked) {
      return BLOCKED;
    }
    if (counts.dead() > 0) {
      return DEAD_LETTERS;
    }
    return counts.retrying() > 0 ? RETRYING : OK;
  }

  /** Returns the name used in the HTTP API. */
  @JsonValue
  public String publicName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
