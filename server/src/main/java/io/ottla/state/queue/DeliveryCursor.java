package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.state.queue.DueIndex.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which events of a partition a queue has never taken. Not thread-safe.
 *
 * <p>These are all events from {@code nextOffset} on, and the <em>skipped</em> events: the entries
 * of the {@link DueIndex} in {@code [skippedFrom, nextOffset)} that are after {@code taken} in due
 * order. An unordered queue takes a skipped event by advancing {@code taken}, and an ordered queue
 * by advancing {@code skippedFrom}, so ordering can be switched at any time.
 *
 * <p>That needs constant space. An event that is taken out of turn, to cancel or reschedule it, is
 * stored as <em>excluded</em> until the cursor passes it. Erased events for which that takes too
 * much memory are only counted, as <em>gaps</em>. They remain untaken until a take finds no record.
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

  /** The number of excluded ranges that a search decodes at once. */
  private static final int EXCLUDED_PER_READ = 128;

  /** The number of exclusions after which a search for monitoring settles for an excluded event. */
  private static final int MAX_SEARCH_STEPS = 1000;

  /** The excluded events, with their due times in the index. {@link QueueState} checkpoints it. */
  final PackedRangeSet excluded = new PackedRangeSet();

  private long skippedFrom;
  private long nextOffset;
  private Position taken;

  /** A lower bound on the gaps below {@link #gapsEnd}. A higher number would hide jobs. */
  private long gaps;

  private long gapsEnd;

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

  /** Returns the skipped event that is due first, which may be excluded, or null. */
  @Nullable Position earliestSkipped(DueIndex index) {
    return index.earliestAfter(taken, skippedFrom, nextOffset);
  }

  boolean hasDueSkipped(DueIndex index, long nowMs) {
    Position earliest = earliestSkipped(index);
    return earliest != null && earliest.dueMs() <= nowMs;
  }

  /** Returns the untaken range with the lowest offset, even if it is not due, or null. */
  @Nullable DeliveryRange lowest(DueIndex index, long endOffset) {
    List<DeliveryRange> ranges = untaken(index, 0, endOffset, 1);
    return ranges.isEmpty() ? null : ranges.getFirst();
  }

  /** Returns the lowest untaken ranges within {@code [from, to)}, whether or not they are due. */
  List<DeliveryRange> untaken(DueIndex index, long from, long to, int maxRanges) {
    List<DeliveryRange> ranges = new ArrayList<>();
    Deque<DeliveryRange> exclusions = new ArrayDeque<>();
    long offset = from;
    while (ranges.size() < maxRanges) {
      DeliveryRange range = lowestUnpassed(index, offset, to);
      if (range == null) {
        break;
      }
      if (exclusions.isEmpty()) {
        exclusions.addAll(excluded.within(offset, to, EXCLUDED_PER_READ));
      }
      long excludedFrom = exclusions.isEmpty() ? to : exclusions.getFirst().first();
      if (excludedFrom <= range.first()) {
        offset = exclusions.removeFirst().end();
      } else {
        ranges.add(range.slice(0, excludedFrom));
        offset = ranges.getLast().end();
      }
    }
    return ranges;
  }

  boolean isUntaken(DueIndex index, long offset) {
    return !untaken(index, offset, offset + 1, 1).isEmpty();
  }

  /** Returns the lowest range within {@code [from, to)} that is untaken or excluded, or null. */
  private @Nullable DeliveryRange lowestUnpassed(DueIndex index, long from, long to) {
    long ahead = Math.max(from, nextOffset);
    Position entry = index.lowestAfter(taken, Math.max(from, skippedFrom), Math.min(ahead + 1, to));
    return entry == null
        ? unscheduledRange(index, ahead, to)
        : DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, entry.dueMs());
  }

  /** Takes an event out of turn, and returns whether it was untaken. */
  boolean exclude(DueIndex index, long offset) {
    List<DeliveryRange> event = untaken(index, offset, offset + 1, 1);
    excluded.addAll(event);
    return !event.isEmpty();
  }

  /**
   * Takes all events in {@code [first, end)} out of turn, and returns how many were untaken. The
   * caller must then remove their entries from the index, so that one excluded range suffices.
   */
  long excludeAll(DueIndex index, long first, long end) {
    long count = countBelow(index, end) - countBelow(index, first);
    excluded.remove(first, end);
    if (nextOffset < end) {
      excluded.add(DeliveryRange.unleased(Math.max(first, nextOffset), end, 0, 0));
    }
    return count;
  }

  /** Frees the excluded events that have no untaken event below them. */
  void passLeadingExclusions(DueIndex index) {
    if (excluded.eventCount() > 0) {
      long firstUntaken = untaken(index, 0, QueueState.NEVER, 1).getFirst().first();
      removeBelow(index, firstUntaken);
    }
  }

  /** Takes a prefix of the range that {@link #lowest} returned. */
  void takeLowest(DeliveryRange range) {
    skippedFrom = range.end();
    nextOffset = Math.max(nextOffset, range.end());
    excluded.remove(0, range.end());
  }

  /**
   * Takes the next range that is due, skipping scheduled events as necessary.
   *
   * @return at most {@code maxEvents} events, or null if none is due
   */
  @Nullable DeliveryRange takeDue(DueIndex index, long endOffset, long nowMs, long maxEvents) {
    while (true) {
      DeliveryRange range = nextDue(index, endOffset, nowMs, maxEvents);
      if (range == null) {
        return null;
      }
      List<DeliveryRange> exclusion = excluded.within(range.first(), range.end(), 1);
      long excludedFrom = exclusion.isEmpty() ? range.end() : exclusion.getFirst().first();
      boolean isExcluded = excludedFrom == range.first();
      range = range.slice(0, isExcluded ? exclusion.getFirst().end() : excludedFrom);
      if (range.first() < nextOffset) {
        taken = new Position(range.dueMs(), range.end() - 1);
      } else {
        nextOffset = range.end();
      }
      if (!isExcluded) {
        return range;
      }
      excluded.remove(range.first(), range.end());
    }
  }

  /** Like {@link #takeDue}, but ignores exclusions, and does not take the range. */
  private @Nullable DeliveryRange nextDue(
      DueIndex index, long endOffset, long nowMs, long maxEvents) {
    Position entry = earliestSkipped(index);
    if (entry != null && entry.dueMs() <= nowMs) {
      long dueMs = entry.dueMs();
      long end =
          index.skipWhile(
              next -> next.dueMs() == dueMs,
              entry.offset(),
              Math.min(nextOffset, entry.offset() + maxEvents));
      return DeliveryRange.unleased(entry.offset(), end, 0, dueMs);
    }
    long firstUnscheduled = index.skipWhile(next -> next.isAfter(taken), nextOffset, endOffset);
    if (firstUnscheduled > nextOffset) {
      nextOffset = firstUnscheduled;
      return nextDue(index, endOffset, nowMs, maxEvents);
    }
    return unscheduledRange(index, nextOffset, Math.min(endOffset, nextOffset + maxEvents));
  }

  /** Returns the untaken skipped event that has been due the longest, or null. */
  @Nullable Position longestDueSkipped(DueIndex index, long nowMs) {
    Position entry = earliestSkipped(index);
    for (int step = 0; entry != null && entry.dueMs() <= nowMs; step++) {
      if (step == MAX_SEARCH_STEPS || !excluded.overlaps(entry.offset(), entry.offset() + 1)) {
        return entry;
      }
      entry = index.earliestAfter(entry, skippedFrom, nextOffset);
    }
    return null;
  }

  /**
   * Returns the first offset in {@code [from, to)} that is due and not excluded, or at least {@code
   * to}.
   */
  long firstDueFrom(DueIndex index, long from, long to, long nowMs) {
    long offset = from;
    for (int step = 0; step < MAX_SEARCH_STEPS; step++) {
      offset = index.skipWhile(entry -> entry.dueMs() > nowMs, offset, to);
      List<DeliveryRange> exclusion = excluded.within(offset, to, 1);
      if (exclusion.isEmpty() || exclusion.getFirst().first() > offset) {
        return offset;
      }
      offset = exclusion.getFirst().end();
    }
    return offset;
  }

  /**
   * Takes all skipped events that are due, or none if they form more than {@code maxRanges} ranges.
   *
   * @return the ranges in offset order, without due times
   */
  List<DeliveryRange> takeAllDueSkipped(DueIndex index, long nowMs, long maxRanges) {
    List<DeliveryRange> ranges = new ArrayList<>();
    index.forEach(entry -> {
      if (ranges.size() <= maxRanges && entry.dueMs() <= nowMs && isSkipped(entry)) {
        DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, 0).appendTo(ranges);
      }
    });
    if (ranges.size() > maxRanges) {
      return List.of();
    }
    taken = Position.endOf(nowMs);
    return withoutExcluded(ranges);
  }

  /** Frees the excluded events among ranges that the cursor has passed, and returns the others. */
  private List<DeliveryRange> withoutExcluded(List<DeliveryRange> passed) {
    List<DeliveryRange> ranges = new ArrayList<>();
    for (DeliveryRange range : passed) {
      List<DeliveryRange> exclusions =
          excluded.within(range.first(), range.end(), Integer.MAX_VALUE);
      ranges.addAll(range.without(exclusions));
      if (!exclusions.isEmpty()) {
        excluded.remove(range.first(), range.end());
      }
    }
    return ranges;
  }

  /** Takes all skipped events, and returns them in offset order, without due times. */
  List<DeliveryRange> takeAllSkipped(DueIndex index) {
    List<DeliveryRange> ranges = new ArrayList<>();
    if (skippedFrom < nextOffset) {
      index.forEach(entry -> {
        if (isSkipped(entry)) {
          DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, 0).appendTo(ranges);
        }
      });
    }
    skippedFrom = nextOffset;
    return withoutExcluded(ranges);
  }

  /**
   * Moves {@code taken} back to the present, so that later events wait for their due times. The
   * events that it has passed become excluded, so that they are not taken twice.
   */
  void onClockSetBack(DueIndex index, long nowMs) {
    Position present = Position.endOf(nowMs);
    if (!taken.isAfter(present)) {
      return;
    }
    List<DeliveryRange> passed = new ArrayList<>();
    index.forEach(entry -> {
      boolean isBehindCursor = skippedFrom <= entry.offset() && entry.offset() < nextOffset;
      if (isBehindCursor && entry.isAfter(present) && !entry.isAfter(taken)) {
        DeliveryRange.unleased(entry.offset(), entry.offset() + 1, 0, entry.dueMs())
            .appendTo(passed);
      }
    });
    excluded.addAll(passed);
    taken = present;
  }

  /** Advances the cursor of a scanned queue, which never has skipped events or gaps. */
  void moveTo(long offset) {
    gaps = 0;
    skippedFrom = offset;
    nextOffset = offset;
  }

  private @Nullable DeliveryRange unscheduledRange(DueIndex index, long from, long endOffset) {
    if (from >= endOffset) {
      return null;
    }
    long end = Math.min(endOffset, from + MAX_RANGE_EVENTS);
    Position scheduled = index.lowestAfter(taken, from, end);
    return DeliveryRange.unleased(from, scheduled == null ? end : scheduled.offset(), 0, 0);
  }

  /** Counts the untaken events below an offset. */
  long countBelow(DueIndex index, long offset) {
    return index.countAfter(taken, skippedFrom, Math.min(nextOffset, offset))
        + Math.max(0, offset - nextOffset)
        - excluded.countBelow(offset, Long.MIN_VALUE);
  }

  /** Counts the untaken events below an offset that are not due yet. */
  long countScheduled(DueIndex index, long offset, long nowMs) {
    return index.countAfter(Position.endOf(nowMs), skippedFrom, offset)
        - excluded.countBelow(offset, nowMs);
  }

  /** Notes that a number of the untaken offsets below {@code end} have no event. */
  void addGaps(DueIndex index, long count, long end) {
    if (count > 0) {
      gaps = countGapsBelow(index, gapsEnd) + count;
      gapsEnd = Math.max(gapsEnd, end);
    }
  }

  /** Returns how many of the untaken offsets below the given one are certain to be gaps. */
  long countGapsBelow(DueIndex index, long offset) {
    if (gaps == 0) {
      return 0;
    }
    long untaken = countBelow(index, gapsEnd);
    long above = untaken - countBelow(index, Math.min(offset, gapsEnd));
    return Math.max(0, Math.min(gaps, untaken) - above);
  }

  /** Notes that a taken range has no events, and returns how many of its offsets were gaps. */
  long passGaps(DeliveryRange range) {
    long count = Math.clamp(Math.min(range.end(), gapsEnd) - range.first(), 0, gaps);
    gaps -= count;
    return count;
  }

  /** Notes that a number of unfinished offsets were removed, of which any may have been a gap. */
  void forgetGaps(long count) {
    gaps = Math.max(0, gaps - count);
  }

  /** Moves past the events below an offset, and returns how many of them were untaken. */
  long removeBelow(DueIndex index, long offset) {
    long count = countBelow(index, offset);
    skippedFrom = Math.max(skippedFrom, offset);
    nextOffset = Math.max(nextOffset, offset);
    excluded.remove(0, offset);
    return count;
  }

  void writeTo(BinaryWriter out) {
    out.putLong(skippedFrom);
    out.putLong(nextOffset);
    out.putLong(taken.dueMs());
    out.putLong(taken.offset());
    out.putLong(gaps);
    out.putLong(gapsEnd);
  }

  static DeliveryCursor readFrom(ByteBuffer in) throws IOException {
    var cursor =
        new DeliveryCursor(in.getLong(), in.getLong(), new Position(in.getLong(), in.getLong()));
    cursor.gaps = in.getLong();
    cursor.gapsEnd = in.getLong();
    if (cursor.gaps < 0) {
      throw new IOException("malformed cursor: gaps=" + cursor.gaps);
    }
    return cursor;
  }
}
