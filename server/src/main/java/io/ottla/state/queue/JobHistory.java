package io.ottla.state.queue;

import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.RecordCodecs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The latest failures and changes of one queue's jobs in one partition. An unchanged job that is
 * accepted at its first delivery has no entry. Not thread-safe.
 */
public final class JobHistory {
  /** Bounds the linear searches, and the size of a query's result. */
  public static final int MAX_ENTRIES = 1000;

  private static final int ENTRY_BYTES = 56;

  /** The heap usage of a non-empty reason without its characters. */
  private static final int REASON_BYTES = 40;

  private static final BinaryCodec<List<Entry>> ENTRIES =
      RecordCodecs.listOf(Entry.class, ENTRY_BYTES);

  /** Oldest first. */
  private final ArrayList<Entry> entries = new ArrayList<>();

  private long heapBytes;

  /** No entry ends above this offset, which spares the search for new jobs. */
  private long maxEnd;

  /** What happened to a job. Ordinals are persisted, so add new constants only at the end. */
  public enum Type {
    FAILED,
    DEAD_LETTERED,
    POSTPONED,
    RESCHEDULED,
    CANCELLED,
    REDRIVEN,
    ACCEPTED;

    /** Returns the name used in the HTTP API and between nodes. */
    @JsonValue
    public String publicName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Something that happened to the jobs at the offsets {@code [first, end)}.
   *
   * @param timeMs when it was applied, in epoch milliseconds
   * @param delivery the number of deliveries up to then
   * @param reason empty if there is none
   */
  public record Entry(Type type, long first, long end, long timeMs, int delivery, String reason) {
    /** Returns whether the entry applies to the job at this offset. */
    public boolean covers(long offset) {
      return first <= offset && offset < end;
    }

    private boolean overlaps(long from, long to) {
      return first < to && from < end;
    }

    private long heapBytes() {
      return ENTRY_BYTES + (reason.isEmpty() ? 0 : REASON_BYTES + 2L * reason.length());
    }
  }

  void add(Type type, DeliveryRange range, long nowMs, String reason) {
    add(new Entry(type, range.first(), range.end(), nowMs, range.deliveries(), reason));
  }

  private void add(Entry entry) {
    if (entries.size() == MAX_ENTRIES) {
      heapBytes -= entries.removeFirst().heapBytes();
    }
    entries.add(entry);
    maxEnd = Math.max(maxEnd, entry.end());
    heapBytes += entry.heapBytes();
  }

  /** Returns the entries that apply to any offset in {@code [first, end)}, oldest first. */
  Stream<Entry> within(long first, long end) {
    return entries.stream().filter(entry -> entry.overlaps(first, end));
  }

  /** Returns whether any entry applies to an offset in {@code [first, end)}. */
  boolean overlaps(long first, long end) {
    return first < maxEnd && within(first, end).findAny().isPresent();
  }

  /** Returns the oldest matching entry of a type whose jobs have not been redriven since. */
  Optional<Entry> firstSinceRedrive(Type type, Predicate<Entry> matches) {
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (entry.type() == type
          && matches.test(entry)
          && entries.subList(i, entries.size()).stream()
              .noneMatch(later ->
                  later.type() == Type.REDRIVEN && later.overlaps(entry.first(), entry.end()))) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  /** Removes the oldest entries until the rest fit, and returns whether it removed any. */
  boolean shrinkTo(long maxBytes) {
    int count = 0;
    while (heapBytes > maxBytes) {
      heapBytes -= entries.get(count++).heapBytes();
    }
    if (count > 0) {
      entries.subList(0, count).clear();
      entries.trimToSize();
    }
    return count > 0;
  }

  /** Removes the entries of deleted events, since a reason may quote its event. */
  void removeBelow(long offset) {
    removeIf(entry -> entry.first() < offset);
  }

  void removeIf(Predicate<Entry> matches) {
    if (entries.removeIf(matches)) {
      heapBytes = entries.stream().mapToLong(Entry::heapBytes).sum();
      entries.trimToSize();
    }
  }

  long heapBytes() {
    return heapBytes;
  }

  void writeTo(BinaryWriter out) {
    ENTRIES.write(entries, out);
  }

  void readFrom(ByteBuffer in) throws IOException {
    ENTRIES.read(in).forEach(this::add);
  }
}
