package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A range of consecutive events in one partition that have the same delivery state. Immutable.
 *
 * @param first the first offset, inclusive
 * @param end the end offset, exclusive
 * @param deliveries the number of deliveries since the events were published or redriven
 * @param dueMs when the events become available, their lease expires or they died, on the {@link
 *     QueueTable} clock
 * @param lease the lease that holds the events, or 0 if they are not leased
 * @param reason why dead or retrying events last failed; empty if unknown, and for all others
 * @param expiredLease the lease of the last delivery of dead or retrying events, if that ended
 *     without an acknowledgement; otherwise {@link ExpiredLease#NONE}
 */
public record DeliveryRange(
    long first,
    long end,
    int deliveries,
    long dueMs,
    long lease,
    String reason,
    ExpiredLease expiredLease) {
  /**
   * The format of a leased range, which has neither a reason nor an expired lease. Hand-written,
   * because a take may have one for each event.
   */
  public static final BinaryCodec<DeliveryRange> LEASED_CODEC =
      BinaryCodec.of(
          DeliveryRange.class,
          (range, out) -> {
            out.putLong(range.first).putLong(range.end).putInt(range.deliveries);
            out.putLong(range.dueMs).putLong(range.lease);
          },
          in ->
              new DeliveryRange(
                  in.getLong(), in.getLong(), in.getInt(), in.getLong(), in.getLong(), ""));

  static final Comparator<DeliveryRange> BY_OFFSET = (a, b) -> Long.compare(a.first, b.first);
  static final Comparator<DeliveryRange> BY_DUE =
      (a, b) ->
          a.dueMs == b.dueMs ? Long.compare(a.first, b.first) : Long.compare(a.dueMs, b.dueMs);

  /** Creates a range without an expired lease. */
  public DeliveryRange(
      long first, long end, int deliveries, long dueMs, long lease, String reason) {
    this(first, end, deliveries, dueMs, lease, reason, ExpiredLease.NONE);
  }

  static DeliveryRange unleased(long first, long end, int deliveries, long dueMs) {
    return new DeliveryRange(first, end, deliveries, dueMs, 0, "");
  }

  public long count() {
    return end - first;
  }

  /** Returns the intersection with {@code [from, to)}, whose count is positive if there is one. */
  public DeliveryRange slice(long from, long to) {
    return new DeliveryRange(
        Math.max(first, from), Math.min(end, to), deliveries, dueMs, lease, reason, expiredLease);
  }

  /** Returns the parts that remain without the given ranges, which must be in offset order. */
  List<DeliveryRange> without(List<DeliveryRange> removed) {
    List<DeliveryRange> parts = new ArrayList<>();
    long from = first;
    for (DeliveryRange range : removed) {
      parts.add(slice(from, range.first));
      from = range.end;
    }
    parts.add(slice(from, end));
    parts.removeIf(part -> part.count() <= 0);
    return parts;
  }

  DeliveryRange withExpiredLease(ExpiredLease expired) {
    return new DeliveryRange(first, end, deliveries, dueMs, lease, reason, expired);
  }

  DeliveryRange withDueMs(long timeMs) {
    return new DeliveryRange(first, end, deliveries, timeMs, lease, reason, expiredLease);
  }

  DeliveryRange withoutLeaseOrReason() {
    return unleased(first, end, deliveries, dueMs);
  }

  /**
   * Adds this range to a list, or extends the last range if that is adjacent and in equal state.
   */
  void appendTo(List<DeliveryRange> ranges) {
    DeliveryRange last = ranges.isEmpty() ? null : ranges.getLast();
    if (last != null
        && last.end == first
        && last.deliveries == deliveries
        && last.dueMs == dueMs
        && last.lease == lease
        && last.reason.equals(reason)
        && last.expiredLease.equals(expiredLease)) {
      ranges.set(
          ranges.size() - 1,
          new DeliveryRange(last.first, end, deliveries, dueMs, lease, reason, expiredLease));
    } else {
      ranges.add(this);
    }
  }
}
