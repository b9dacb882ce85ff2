package io.ottla.state.queue;

import io.ottla.state.queue.DueIndex.Position;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, in constant space, which events of a partition a queue has never taken. Not thread-safe.
 *
 * <p>These are all events from {@code nextOffset} on, and the <em>skipped</em> events: the entries
 * of the {@link DueIndex} in {@code [skippedFrom, nextOffset)} that are after {@code taken} in due
 * order. An unordered queue takes a skipped event by advancing {@code taken}, and an ordered queue
 * by advancing {@code skippedFrom}, so ordering can be switched at any time.
 *
 * <h2>Invariants</h2>
 *
 * {@code taken} is never in the future. An unordered queue does not advance {@code nextOffset}
 * while a skipped event is due, so a queue that falls behind does not keep ever more entries in the
 * index.
 */
final class DeliveryCursor {
  /** The maximum length of a returned range, which bounds the index scan that finds its end. */
  private static final int MAX_RANGE_EVENTS = 1024;

  private long skippedFrom;
  private long nextOffset;
  private Position taken;

  DeliveryCursor(long skippedFrom, long nextOffset, Position taken) {
    this.skippedFrom = skippedFrom;
    this.nextOffset = nextOffset;
    this.taken = taken;
  }

  long nextOffset() {
    return nextOffset;
  }

  boolean isSkipped(Position entry) {
    return skippedFrom <= entry.offset() && entry.offset() < nextOffset && entry.isAfter(taken);
  }

  /** Returns the skipped event that is due first, or null if there is none. */
  @Nullable Position earliestSkipped(DueIndex index) {
    return index.earliestAfter(taken, skippedFrom, nextOffset);
  }

  boolean hasDueSkipped(DueIndex index, long nowMs) {
    Position earliest = earliestSkipped(index);
    return earliest != null && earliest.dueMs() <= nowMs;
  }

  /** Returns the untaken range with the lowest offset, even if it is not due, or null. */
  @Nullable DeliveryRange lowest(DueIndex index, long endOffset) {
    Position entry = index.lowestAfter(taken, skippedFrom, Math.min(nextOffset + 1, endOffset));
    return entry == null
        ? unscheduledRange(index, endOffset)
        : DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, entry.dueMs());
  }

  /** Takes a prefix of the range that {@link #lowest} returned. */
  void takeLowest(DeliveryRange range) {
    skippedFrom = range.end();
    nextOffset = Math.max(nextOffset, range.end());
  }

  /**
   * Takes the next range that is due, skipping scheduled events as necessary.
   *
   * @return at most {@code maxEvents} events, or null if none is due
   */
  @Nullable DeliveryRange takeDue(DueIndex index, long endOffset, long nowMs, long maxEvents) {
    Position entry = earliestSkipped(index);
    if (entry != null && entry.dueMs() <= nowMs) {
      long dueMs = entry.dueMs();
      long end =
          index.skipWhile(
              next -> next.dueMs() == dueMs,
              entry.offset(),
              Math.min(nextOffset, entry.offset() + maxEvents));
      taken = new Position(dueMs, end - 1);
      return DeliveryRange.unleased(entry.offset(), end, 0, dueMs);
    }
    long firstUnscheduled = index.skipWhile(next -> next.isAfter(taken), nextOffset, endOffset);
    if (firstUnscheduled > nextOffset) {
      nextOffset = firstUnscheduled;
      return takeDue(index, endOffset, nowMs, maxEvents);
    }
    DeliveryRange range = unscheduledRange(index, Math.min(endOffset, nextOffset + maxEvents));
    if (range != null) {
      nextOffset = range.end();
    }
    return range;
  }

  /**
   * Takes all skipped events that are due, or none if they form more than {@code maxRanges} ranges.
   *
   * @return the ranges in offset order, without due times
   */
  List<DeliveryRange> takeAllDueSkipped(DueIndex index, long nowMs, long maxRanges) {
    List<DeliveryRange> ranges = new ArrayList<>();
    index.forEach(
        entry -> {
          if (ranges.size() <= maxRanges && entry.dueMs() <= nowMs && isSkipped(entry)) {
            DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, 0).appendTo(ranges);
          }
        });
    if (ranges.size() > maxRanges) {
      return List.of();
    }
    taken = Position.endOf(nowMs);
    return ranges;
  }

  /** Takes all skipped events, and returns them in offset order, without due times. */
  List<DeliveryRange> takeAllSkipped(DueIndex index) {
    List<DeliveryRange> ranges = new ArrayList<>();
    if (skippedFrom < nextOffset) {
      index.forEach(
          entry -> {
            if (isSkipped(entry)) {
              DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, 0).appendTo(ranges);
            }
          });
    }
    skippedFrom = nextOffset;
    return ranges;
  }

  /** Advances the cursor of a scanned queue, which never has skipped events. */
  void moveTo(long offset) {
    skippedFrom = offset;
    nextOffset = offset;
  }

  private @Nullable DeliveryRange unscheduledRange(DueIndex index, long endOffset) {
    if (nextOffset >= endOffset) {
      return null;
    }
    long end = Math.min(endOffset, nextOffset + MAX_RANGE_EVENTS);
    Position scheduled = index.lowestAfter(taken, nextOffset, end);
    return DeliveryRange.unleased(nextOffset, scheduled == null ? end : scheduled.offset(), 0, 0);
  }

  /** Counts the untaken events below an offset. */
  long countBelow(DueIndex index, long offset) {
    return index.countAfter(taken, skippedFrom, Math.min(nextOffset, offset))
        + Math.max(0, offset - nextOffset);
  }

  /** Counts the untaken events below an offset that are not due yet. */
  long countScheduled(DueIndex index, long offset, long nowMs) {
    return index.countAfter(Position.endOf(nowMs), skippedFrom, offset);
  }

  /** Moves past the events below an offset, and returns how many of them were untaken. */
  long removeBelow(DueIndex index, long offset) {
    long count = countBelow(index, offset);
    skippedFrom = Math.max(skippedFrom, offset);
    nextOffset = Math.max(nextOffset, offset);
    return count;
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(skippedFrom);
    out.writeLong(nextOffset);
    out.writeLong(taken.dueMs());
    out.writeLong(taken.offset());
  }

  static DeliveryCursor readFrom(DataInput in) throws IOException {
    return new DeliveryCursor(
        in.readLong(), in.readLong(), new Position(in.readLong(), in.readLong()));
  }
}
