package io.ottla.state.queue;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Runs that do not overlap, ordered by offset and by the time at which they are due. One owner. */
final class DeliveryRangeSet {
  static final Comparator<DeliveryRange> BY_DUE =
      (a, b) ->
          a.dueMs() == b.dueMs()
              ? Long.compare(a.first(), b.first())
              : Long.compare(a.dueMs(), b.dueMs());

  /** The heap memory of a run with its nodes in both trees. */
  static final int RUN_BYTES = 170;

  private final TreeMap<Long, DeliveryRange> byOffset = new TreeMap<>();
  private final TreeSet<DeliveryRange> byDue = new TreeSet<>(BY_DUE);
  private final Map<Long, Integer> runsOfLease = new HashMap<>();
  private long events;
  private long heapBytes;

  void add(DeliveryRange run) {
    DeliveryRange after = from(run.first());
    if (run.count() <= 0 || (after != null && after.first() < run.end())) {
      throw new IllegalStateException("a run is empty or overlaps another: first=" + run.first());
    }
    byOffset.put(run.first(), run);
    byDue.add(run);
    account(run, 1);
  }

  /** Removes a run, or a part of one. */
  void remove(DeliveryRange part) {
    DeliveryRange whole = Objects.requireNonNull(byOffset.remove(byOffset.floorKey(part.first())));
    byDue.remove(whole);
    account(whole, -1);
    if (whole.first() < part.first()) {
      add(whole.part(0, part.first()));
    }
    if (part.end() < whole.end()) {
      add(whole.part(part.end(), whole.end()));
    }
  }

  /** Removes the events below an offset, and returns their number. */
  long removeBelow(long offset) {
    long before = events;
    within(0, offset).forEach(this::remove);
    return before - events;
  }

  private void account(DeliveryRange run, int sign) {
    events += sign * run.count();
    heapBytes += sign * (RUN_BYTES + 2L * run.reason().length());
    runsOfLease.merge(run.lease(), sign, (a, b) -> a + b == 0 ? null : a + b);
  }

  /** Returns the run that has this offset, or else the next one. */
  @Nullable DeliveryRange from(long offset) {
    Map.Entry<Long, DeliveryRange> found = byOffset.floorEntry(offset);
    if (found == null || found.getValue().end() <= offset) {
      found = byOffset.higherEntry(offset);
    }
    return found == null ? null : found.getValue();
  }

  boolean hasAny(long first, long end) {
    DeliveryRange run = from(first);
    return run != null && run.first() < end;
  }

  /** Returns the parts of the runs that lie in {@code [first, end)}. */
  List<DeliveryRange> within(long first, long end) {
    List<DeliveryRange> parts = new ArrayList<>();
    for (DeliveryRange run = from(first); run != null && run.first() < end; run = from(run.end())) {
      parts.add(run.part(first, end));
    }
    return parts;
  }

  @Nullable DeliveryRange firstDue() {
    return byDue.isEmpty() ? null : byDue.first();
  }

  long lastDueMs() {
    return byDue.isEmpty() ? 0 : byDue.last().dueMs();
  }

  /** Counts the events that are due, and stops when there are enough. */
  long dueEvents(long nowMs, long enough) {
    long due = 0;
    for (DeliveryRange run : byDue) {
      if (run.dueMs() > nowMs || due >= enough) {
        break;
      }
      due += run.count();
    }
    return due;
  }

  boolean hasLease(long lease) {
    return runsOfLease.containsKey(lease);
  }

  int size() {
    return byOffset.size();
  }

  long events() {
    return events;
  }

  long heapBytes() {
    return heapBytes;
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeInt(size());
    for (DeliveryRange run : byOffset.values()) {
      out.writeLong(run.first());
      out.writeLong(run.end());
      out.writeInt(run.deliveries());
      out.writeLong(run.dueMs());
      out.writeLong(run.lease());
      out.writeBoolean(run.isLast());
      out.writeUTF(run.reason());
    }
  }

  void readFrom(DataInput in) throws IOException {
    for (int left = in.readInt(); left > 0; left--) {
      add(
          new DeliveryRange(
              in.readLong(),
              in.readLong(),
              in.readInt(),
              in.readLong(),
              in.readLong(),
              in.readBoolean(),
              in.readUTF()));
    }
  }
}
