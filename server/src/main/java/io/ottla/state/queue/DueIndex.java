package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.codec.StandardCodecs;
import java.io.IOException;
import java.io.StreamCorruptedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The due times of one partition's scheduled events, shared by all of its queues. It can be
 * searched in offset order and in <em>due order</em>, which is by due time and then by offset. Not
 * thread-safe.
 *
 * <p>Entries are stored in chunks that cover disjoint offset ranges. A chunk has its entries in
 * offset order, and a permutation that puts them in due order.
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * long retainedUntilMs | int chunks | chunks × (long baseOffset | int n | n × entry | n × short)
 * | int batches | batches × (long producerId, baseOffset, endOffset)
 * entry   a long: 0 | 43 bits dueMs | 20 bits offset - baseOffset
 * }</pre>
 */
final class DueIndex {
  /** The footprint of an empty chunk, or of an empty index. */
  static final int CHUNK_BYTES = 160;

  /** The heap usage of one entry. */
  static final int ENTRY_BYTES = Long.BYTES + Short.BYTES;

  private static final int OFFSET_BITS = 20;
  private static final long OFFSET_MASK = (1L << OFFSET_BITS) - 1;

  /** The latest due time that an entry can hold, which is in the year 2248. */
  private static final long MAX_DUE_MS = Long.MAX_VALUE >> OFFSET_BITS;

  private static final int MAX_CHUNK_ENTRIES = 4096;
  private static final int UNCOMMITTED_BATCH_BYTES = 48;

  private static final BinaryCodec<List<UncommittedBatch>> UNCOMMITTED_BATCHES =
      RecordCodecs.listOf(UncommittedBatch.class, UNCOMMITTED_BATCH_BYTES);

  /** The chunks by base offset. None is empty. */
  private final TreeMap<Long, Chunk> chunks = new TreeMap<>();

  /** The batches of open transactions for which entries were added, in offset order. */
  private final List<UncommittedBatch> uncommitted = new ArrayList<>();

  private long size;

  /** The time until which elapsed entries are kept for queues that are not open yet. */
  long retainedUntilMs;

  /** An entry, or a position between entries in due order. */
  record Position(long dueMs, long offset) {
    /** The position before all entries. */
    static final Position START = endOf(-1);

    /** Returns the position after all entries that are due at the given time. */
    static Position endOf(long timeMs) {
      return new Position(timeMs, Long.MAX_VALUE);
    }

    boolean isAfter(Position other) {
      return dueMs == other.dueMs ? offset > other.offset : dueMs > other.dueMs;
    }
  }

  private record UncommittedBatch(long producerId, long baseOffset, long endOffset) {}

  /** Adds an entry, whose offset must be higher than all others. */
  void add(long offset, long dueMs) {
    Chunk last = chunks.isEmpty() ? null : chunks.lastEntry().getValue();
    if (last == null || !last.hasSpaceFor(1, offset)) {
      last = new Chunk(offset, 0);
      chunks.put(offset, last);
    }
    last.add(new Position(Math.clamp(dueMs, 0, MAX_DUE_MS), offset));
    size++;
  }

  /** Returns the first entry in due order after a position, among offsets {@code [from, to)}. */
  @Nullable Position earliestAfter(Position position, long from, long to) {
    Position earliest = null;
    for (Chunk chunk : overlapping(from, to)) {
      for (int rank = chunk.rankAfter(position); rank < chunk.size; rank++) {
        Position entry = chunk.atRank(rank);
        if (earliest != null && entry.isAfter(earliest)) {
          break;
        }
        if (from <= entry.offset() && entry.offset() < to) {
          earliest = entry;
        }
      }
    }
    return earliest;
  }

  /** Returns the entry with the lowest offset in {@code [from, to)} that is after a position. */
  @Nullable Position lowestAfter(Position position, long from, long to) {
    for (Chunk chunk : overlapping(from, to)) {
      for (int i = chunk.indexOf(from); i < chunk.size && chunk.offsetAt(i) < to; i++) {
        if (chunk.at(i).isAfter(position)) {
          return chunk.at(i);
        }
      }
    }
    return null;
  }

  /**
   * Returns the first offset in {@code [from, to)} without a matching entry, or else {@code to}.
   */
  long skipWhile(Predicate<Position> matches, long from, long to) {
    long offset = from;
    for (Chunk chunk : overlapping(from, to)) {
      for (int i = chunk.indexOf(offset); i < chunk.size; i++) {
        if (offset == to || chunk.offsetAt(i) != offset || !matches.test(chunk.at(i))) {
          return offset;
        }
        offset++;
      }
    }
    return offset;
  }

  /** Counts the entries after a position, among offsets {@code [from, to)}. */
  long countAfter(Position position, long from, long to) {
    long count = 0;
    for (Chunk chunk : overlapping(from, to)) {
      if (from <= chunk.offsetAt(0) && chunk.lastOffset() < to) {
        count += chunk.size - chunk.rankAfter(position);
      } else {
        for (int i = chunk.indexOf(from); i < chunk.size && chunk.offsetAt(i) < to; i++) {
          count += chunk.at(i).isAfter(position) ? 1 : 0;
        }
      }
    }
    return count;
  }

  private Collection<Chunk> overlapping(long from, long to) {
    if (chunks.isEmpty() || from >= to) {
      return List.of();
    }
    return chunks.subMap(Objects.requireNonNullElse(chunks.floorKey(from), from), to).values();
  }

  /** Visits all entries in offset order. */
  void forEach(Consumer<Position> visitor) {
    chunks.values().forEach(chunk -> chunk.forEach(visitor));
  }

  /** Removes the matching entries that are due by the given time, and merges small chunks. */
  void removeIf(long dueByMs, Predicate<Position> matches) {
    Chunk previous = null;
    for (Chunk chunk : new ArrayList<>(chunks.values())) {
      size -= chunk.removeIf(dueByMs, matches);
      if (chunk.size == 0) {
        chunks.remove(chunk.baseOffset);
      } else if (previous != null && previous.hasSpaceFor(chunk.size, chunk.lastOffset())) {
        chunk.forEach(previous::add);
        chunks.remove(chunk.baseOffset);
      } else {
        previous = chunk;
      }
    }
  }

  void removeBelow(long offset) {
    removeIf(MAX_DUE_MS, entry -> entry.offset() < offset);
    uncommitted.removeIf(batch -> batch.endOffset() <= offset);
  }

  /** Removes the entries in {@code [first, end)}. */
  void removeWithin(long first, long end) {
    if (lowestAfter(Position.START, first, end) != null) {
      removeIf(MAX_DUE_MS, entry -> first <= entry.offset() && entry.offset() < end);
    }
  }

  /** Removes and returns the entries at some offsets, which must be ascending. */
  List<Position> removeAmong(long[] offsets) {
    Predicate<Position> isAmong = entry -> Arrays.binarySearch(offsets, entry.offset()) >= 0;
    List<Position> removed = new ArrayList<>();
    forEach(entry -> {
      if (isAmong.test(entry)) {
        removed.add(entry);
      }
    });
    if (!removed.isEmpty()) {
      removeIf(MAX_DUE_MS, isAmong);
    }
    return removed;
  }

  /** Assigns the entries in {@code [baseOffset, endOffset)} to a producer's open transaction. */
  void markUncommitted(long producerId, long baseOffset, long endOffset) {
    if (lowestAfter(Position.START, baseOffset, endOffset) != null) {
      uncommitted.add(new UncommittedBatch(producerId, baseOffset, endOffset));
    }
  }

  /** Forgets a producer's open transaction, and removes its entries unless it has committed. */
  void endTransaction(long producerId, boolean commit) {
    TreeMap<Long, Long> abortedEnds = new TreeMap<>();
    for (UncommittedBatch batch : uncommitted) {
      if (!commit && batch.producerId() == producerId) {
        abortedEnds.put(batch.baseOffset(), batch.endOffset());
      }
    }
    uncommitted.removeIf(batch -> batch.producerId() == producerId);
    if (!abortedEnds.isEmpty()) {
      removeIf(
          MAX_DUE_MS,
          entry -> {
            var batch = abortedEnds.floorEntry(entry.offset());
            return batch != null && entry.offset() < batch.getValue();
          });
    }
  }

  long heapBytes() {
    return size * ENTRY_BYTES + (long) uncommitted.size() * UNCOMMITTED_BATCH_BYTES;
  }

  /** Returns the footprint that {@link #heapBytes} omits. */
  long overheadBytes() {
    return (1L + chunks.size()) * CHUNK_BYTES;
  }

  void writeTo(BinaryWriter out) {
    out.putLong(retainedUntilMs);
    out.putInt(chunks.size());
    for (Chunk chunk : chunks.values()) {
      out.putLong(chunk.baseOffset);
      out.putInt(chunk.size);
      out.fill(chunk.size * Long.BYTES, to -> to.asLongBuffer().put(chunk.entries, 0, chunk.size));
      out.fill(
          chunk.size * Short.BYTES, to -> to.asShortBuffer().put(chunk.dueOrder, 0, chunk.size));
    }
    UNCOMMITTED_BATCHES.write(List.copyOf(uncommitted), out);
  }

  static DueIndex readFrom(ByteBuffer in) throws IOException {
    DueIndex index = new DueIndex();
    index.retainedUntilMs = in.getLong();
    for (int remaining = StandardCodecs.readCount(in, CHUNK_BYTES); remaining > 0; remaining--) {
      long baseOffset = in.getLong();
      int count = in.getInt();
      if (count < 0 || count > MAX_CHUNK_ENTRIES) {
        throw new StreamCorruptedException("invalid number of scheduled events: count=" + count);
      }
      Chunk chunk = new Chunk(baseOffset, count);
      in.asLongBuffer().get(chunk.entries);
      in.position(in.position() + count * Long.BYTES).asShortBuffer().get(chunk.dueOrder);
      in.position(in.position() + count * Short.BYTES);
      index.chunks.put(chunk.baseOffset, chunk);
      index.size += chunk.size;
    }
    index.uncommitted.addAll(UNCOMMITTED_BATCHES.read(in));
    return index;
  }

  /** An entry's <em>index</em> is its place in offset order, and its <em>rank</em> in due order. */
  private static final class Chunk {
    private static final short REMOVED = -1;

    final long baseOffset;
    long[] entries;

    /** Maps ranks to indexes. */
    short[] dueOrder;

    int size;

    Chunk(long baseOffset, int size) {
      this.baseOffset = baseOffset;
      this.entries = new long[size];
      this.dueOrder = new short[size];
      this.size = size;
    }

    long offsetAt(int index) {
      return baseOffset + (entries[index] & OFFSET_MASK);
    }

    long lastOffset() {
      return offsetAt(size - 1);
    }

    Position at(int index) {
      return new Position(entries[index] >> OFFSET_BITS, offsetAt(index));
    }

    Position atRank(int rank) {
      return at(dueOrder[rank]);
    }

    void forEach(Consumer<Position> visitor) {
      for (int i = 0; i < size; i++) {
        visitor.accept(at(i));
      }
    }

    /** Returns the index of the first entry at or above an offset, or else the size. */
    int indexOf(long offset) {
      return search(index -> offsetAt(index) >= offset);
    }

    /** Returns the rank of the first entry after a position, or else the size. */
    int rankAfter(Position position) {
      return search(rank -> atRank(rank).isAfter(position));
    }

    /** Finds the first value for which a monotonic condition holds. That is usually 0. */
    private int search(IntPredicate condition) {
      int low = 0;
      int high = size;
      for (int probe = 0; low < high; probe = (low + high) >>> 1) {
        if (condition.test(probe)) {
          high = probe;
        } else {
          low = probe + 1;
        }
      }
      return low;
    }

    boolean hasSpaceFor(int count, long lastOffset) {
      return size + count <= MAX_CHUNK_ENTRIES && lastOffset - baseOffset <= OFFSET_MASK;
    }

    void add(Position entry) {
      if (size == entries.length) {
        resize(maxCapacity());
      }
      int rank = rankAfter(entry);
      System.arraycopy(dueOrder, rank, dueOrder, rank + 1, size - rank);
      dueOrder[rank] = (short) size;
      entries[size++] = (entry.dueMs() << OFFSET_BITS) | (entry.offset() - baseOffset);
    }

    /** Returns the number of entries that were removed. */
    int removeIf(long dueByMs, Predicate<Position> matches) {
      int candidates = rankAfter(Position.endOf(dueByMs));
      if (candidates == 0) {
        return 0;
      }
      short[] newIndexes = new short[size];
      for (int rank = 0; rank < candidates; rank++) {
        if (matches.test(atRank(rank))) {
          newIndexes[dueOrder[rank]] = REMOVED;
        }
      }
      int oldSize = size;
      size = 0;
      for (int i = 0; i < oldSize; i++) {
        if (newIndexes[i] != REMOVED) {
          newIndexes[i] = (short) size;
          entries[size++] = entries[i];
        }
      }
      int newRank = 0;
      for (int rank = 0; rank < oldSize; rank++) {
        if (newIndexes[dueOrder[rank]] != REMOVED) {
          dueOrder[newRank++] = newIndexes[dueOrder[rank]];
        }
      }
      if (entries.length > maxCapacity()) {
        resize(size);
      }
      return oldSize - size;
    }

    /** Keeps unused capacity small, because the limit on scheduled events does not count it. */
    private int maxCapacity() {
      return Math.min(MAX_CHUNK_ENTRIES, size + size / 16 + 4);
    }

    private void resize(int capacity) {
      entries = Arrays.copyOf(entries, capacity);
      dueOrder = Arrays.copyOf(dueOrder, capacity);
    }
  }
}
