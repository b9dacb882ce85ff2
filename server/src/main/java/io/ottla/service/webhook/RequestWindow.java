package io.ottla.service.webhook;

import io.ottla.service.queue.Lease;
import io.ottla.state.metadata.Queue.QueueSettings;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Counts the events that a webhook's sender holds, and tells how many more it should take: one for
 * each free slot, and as many ahead as it expects to start within {@link #AHEAD_NANOS}. Not
 * thread-safe.
 *
 * <pre>{@code
 * take ──▶ waiting ── a slot is free ──▶ running ── response ──▶ released
 *             └────────────────── given back ────────────────────────┘
 * }</pre>
 */
final class RequestWindow {
  /** The requests of one node, unless the webhook has a maximum in flight. */
  static final int DEFAULT_SLOTS = 10;

  static final int MAX_SLOTS = 256;

  /** Bounds the bodies that a sender holds. It is multiplied for each ten of its slots. */
  private static final int MAX_HELD_BYTES = 256 * 1024;

  private static final int MAX_BYTES_FACTOR = 16;

  /** Large bodies would fill that bound with the running requests, and leave none to take ahead. */
  private static final int AHEAD_BYTES_FACTOR = 4;

  private static final long AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private int held;
  private long heldBytes;
  private int lastBodyBytes;

  /** A moving average of the requests' durations. */
  private long requestNanos = TimeUnit.SECONDS.toNanos(1);

  /** Returns how many requests may run at once. An open circuit breaker allows only a probe. */
  static int slots(QueueSettings settings, boolean isBreakerOpen) {
    int maxInFlight = settings.delivery().maxInFlight();
    if (isBreakerOpen) {
      return 1;
    }
    return maxInFlight == 0 ? DEFAULT_SLOTS : Math.min(maxInFlight, MAX_SLOTS);
  }

  static int maxHeldBytes(QueueSettings settings) {
    return MAX_HELD_BYTES * Math.clamp(slots(settings, false) / DEFAULT_SLOTS, 1, MAX_BYTES_FACTOR);
  }

  /** Like {@link #maxHeldBytes}, while the sender takes ahead, which needs spare memory. */
  static int maxBytesWithAhead(QueueSettings settings) {
    return Math.min(AHEAD_BYTES_FACTOR * maxHeldBytes(settings), MAX_BYTES_FACTOR * MAX_HELD_BYTES);
  }

  void onTaken(int bodyBytes) {
    held++;
    heldBytes += bodyBytes;
    lastBodyBytes = bodyBytes;
  }

  void onReleased(int bodyBytes) {
    held--;
    heldBytes -= bodyBytes;
  }

  void onResponse(Duration duration) {
    requestNanos = Math.ceilDiv(7 * requestNanos + duration.toNanos(), 8);
  }

  /** Records that events have waited in vain. Nothing is taken ahead until responses are quick. */
  void onStalled() {
    requestNanos = Math.max(requestNanos, 2 * MAX_SLOTS * AHEAD_NANOS);
  }

  /** Returns how many events to take whose requests can start at once. */
  int freeSlots(QueueSettings settings, boolean isBreakerOpen) {
    int free = heldBytes < maxHeldBytes(settings) ? slots(settings, isBreakerOpen) - held : 0;
    return Math.clamp(free, 0, settings.orderedByPartition() ? 1 : Lease.MAX_EVENTS);
  }

  /** Returns how many events may wait for a slot. */
  int maxAhead(QueueSettings settings, boolean isBreakerOpen) {
    if (isBreakerOpen || !settings.allowsTakeAhead()) {
      return 0;
    }
    int slots = slots(settings, false);
    int maxHeld =
        Math.min(Lease.MAX_EVENTS, maxBytesWithAhead(settings) / Math.max(1, lastBodyBytes));
    return Math.clamp(slots * AHEAD_NANOS / requestNanos, 0, Math.max(0, maxHeld - slots));
  }

  /** Returns how many events to take beyond the {@link #freeSlots}: none while over half wait. */
  int wantedAhead(QueueSettings settings, boolean isBreakerOpen) {
    int max = maxAhead(settings, isBreakerOpen);
    int waiting = Math.max(0, held - slots(settings, isBreakerOpen));
    return 2 * waiting <= max && heldBytes < maxBytesWithAhead(settings) ? max - waiting : 0;
  }
}
