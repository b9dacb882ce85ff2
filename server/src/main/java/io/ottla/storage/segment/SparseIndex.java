package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entries that one index of a segment has at some time, in the format of an {@link IndexType}.
 * They are searched in the index file, except for the newest ones, which are buffered on the heap.
 * An index without a file has all its entries on the heap.
 *
 * <p>The file is read with positional reads, and is open only during an access. Unlike a memory
 * mapping, an idle index therefore takes no resource of the process.
 *
 * <h2>Invariants</h2>
 *
 * The file begins with the first {@code storedCount} entries. An index with a file buffers at most
 * {@value #MAX_BUFFERED_ENTRIES} entries.
 *
 * <h2>Threads</h2>
 *
 * Immutable. Successive versions share their buffer, so only the latest may be appended to.
 *
 * <h2>Failure</h2>
 *
 * A lookup throws {@link CorruptIndexException} if the file is missing or too short, or if a block
 * of entries that it reads is out of order. Each entry that narrows the search is compared with
 * both its neighbors.
 */
final class SparseIndex {
  static final int MAX_BUFFERED_ENTRIES = 32;

  /** The entries that stay buffered after a write, so that reads at the end need no file. */
  private static final int RETAINED_ENTRIES = 4;

  /** The entries that a search reads at once. A single one would cost nearly as much. */
  private static final int BLOCK_ENTRIES = 128;

  /** How many blocks a search chooses by interpolation, before it changes to bisection. */
  private static final int MAX_INTERPOLATIONS = 4;

  private static final byte[] NO_ENTRIES = {};

  private final IndexType type;
  private final SegmentFiles.@Nullable IndexFile file;
  private final int storedCount;
  private final byte[] buffer;
  private final int bufferedCount;

  /**
   * An entry that a search has found.
   *
   * @param number its zero-based place in the index
   * @param nextValue the value of the entry after it, or {@link Integer#MAX_VALUE} if unknown
   */
  record Entry(int number, long key, int value, int nextValue) {}

  /** Reads the field by which entries are searched. */
  private interface Field {
    long of(ByteBuffer entries, int number);
  }

  private SparseIndex(
      IndexType type,
      SegmentFiles.@Nullable IndexFile file,
      int storedCount,
      byte[] buffer,
      int bufferedCount) {
    this.type = type;
    this.file = file;
    this.storedCount = storedCount;
    this.buffer = buffer;
    this.bufferedCount = bufferedCount;
  }

  /**
   * Returns an index without entries. Does no I/O.
   *
   * @param file the file to which entries are appended, or null to keep them on the heap
   */
  static SparseIndex empty(IndexType type, SegmentFiles.@Nullable IndexFile file) {
    return new SparseIndex(type, file, 0, NO_ENTRIES, 0);
  }

  /** Returns an index with the complete entries of a file, without reading them. */
  static SparseIndex open(IndexType type, SegmentFiles.IndexFile file) throws IOException {
    try (DiskFile opened = file.open()) {
      int count = Math.clamp(opened.sizeBytes() / type.entryBytes(), 0, Integer.MAX_VALUE);
      return new SparseIndex(type, file, count, NO_ENTRIES, 0);
    }
  }

  /** Returns an index on the heap, with the content of an index file. */
  static SparseIndex decode(IndexType type, byte[] bytes) throws CorruptIndexException {
    type.checkOrder(ByteBuffer.wrap(bytes));
    return new SparseIndex(type, null, 0, bytes, bytes.length / type.entryBytes());
  }

  int count() {
    return storedCount + bufferedCount;
  }

  /** Returns the entries that are on the heap, in the format of the file. */
  ByteBuffer buffered() {
    return ByteBuffer.wrap(buffer, 0, bufferedCount * type.entryBytes());
  }

  /** Returns the size of the buffer. */
  int heapBytes() {
    return buffer.length;
  }

  /** Returns the last entry whose key is at most {@code maxKey}, or null if there is none. */
  @Nullable Entry floorByKey(long maxKey) throws IOException {
    return floor(type::key, maxKey);
  }

  /** Returns the last entry whose value is at most {@code maxValue}, or null if there is none. */
  @Nullable Entry floorByValue(long maxValue) throws IOException {
    return floor(type::value, maxValue);
  }

  /** Returns the last entry, or null if there is none. */
  @Nullable Entry last() throws IOException {
    return floorByKey(Long.MAX_VALUE);
  }

  private @Nullable Entry floor(Field field, long max) throws IOException {
    Entry entry = search(buffered(), storedCount, field, max);
    if (entry != null || storedCount == 0) {
      return entry;
    }
    try (DiskFile opened = file().open()) {
      return searchFile(opened, field, max);
    }
  }

  /**
   * An interpolation search. Entries are usually spaced so evenly that it reads one or two blocks,
   * whatever their number. The result, if any, always has a number in {@code [low, high)}.
   */
  private @Nullable Entry searchFile(DiskFile opened, Field field, long max) throws IOException {
    int low = 0;
    int high = storedCount;
    double lowField = 0;
    double highField = high > BLOCK_ENTRIES ? field.of(read(opened, high - 1, high), 0) : 0;
    for (int round = 0; ; round++) {
      double fraction =
          round < MAX_INTERPOLATIONS ? (max - lowField) / (highField - lowField) : 0.5;
      long estimate = (long) (low + fraction * (high - low) - BLOCK_ENTRIES / 2.0);
      int start = Math.clamp(estimate, low, Math.max(low, high - BLOCK_ENTRIES));
      int end = Math.min(high, start + BLOCK_ENTRIES);
      int first = Math.max(0, start - 1);
      ByteBuffer block = read(opened, first, Math.min(storedCount, end + 1));
      type.checkOrder(block);
      if (start > low && field.of(block, start - first) > max) {
        high = start;
        highField = field.of(block, start - first);
      } else if (end < high && field.of(block, end - 1 - first) <= max) {
        low = end - 1;
        lowField = field.of(block, low - first);
      } else {
        return search(block, first, field, max);
      }
    }
  }

  private ByteBuffer read(DiskFile opened, int fromNumber, int toNumber) throws IOException {
    ByteBuffer entries = ByteBuffer.allocate((toNumber - fromNumber) * type.entryBytes());
    opened.read(entries, positionOf(fromNumber));
    if (entries.hasRemaining()) {
      throw new CorruptIndexException("the index is truncated");
    }
    return entries.flip();
  }

  private @Nullable Entry search(ByteBuffer entries, int firstNumber, Field field, long max) {
    int count = entries.limit() / type.entryBytes();
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (field.of(entries, middle) <= max) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    if (high < 0) {
      return null;
    }
    int nextValue = high + 1 < count ? type.value(entries, high + 1) : Integer.MAX_VALUE;
    return new Entry(
        firstNumber + high, type.key(entries, high), type.value(entries, high), nextValue);
  }

  /** Returns this index with another entry. Writes to the file if the buffer is full. */
  SparseIndex append(long key, int value) throws IOException {
    if (file != null && bufferedCount == MAX_BUFFERED_ENTRIES) {
      return store(RETAINED_ENTRIES).append(key, value);
    }
    byte[] target =
        bufferedCount * type.entryBytes() < buffer.length
            ? buffer
            : Arrays.copyOf(buffer, Math.max(1, 2 * bufferedCount) * type.entryBytes());
    type.put(ByteBuffer.wrap(target), bufferedCount, key, value);
    return new SparseIndex(type, file, storedCount, target, bufferedCount + 1);
  }

  /**
   * Writes the buffered entries to the file, which is created if necessary. Does not fsync it.
   *
   * @param retainedCount how many of the last entries the result keeps buffered
   */
  SparseIndex store(int retainedCount) throws IOException {
    file().write(opened -> opened.write(buffered(), positionOf(storedCount)));
    int droppedCount = bufferedCount - retainedCount;
    byte[] retained =
        retainedCount == 0
            ? NO_ENTRIES
            : Arrays.copyOfRange(
                buffer, droppedCount * type.entryBytes(), bufferedCount * type.entryBytes());
    return new SparseIndex(type, file, storedCount + droppedCount, retained, retainedCount);
  }

  /** Removes whatever the file has after the entries of this index. */
  void truncateFile() throws IOException {
    file()
        .write(opened -> {
          if (opened.sizeBytes() > positionOf(count())) {
            opened.truncate(positionOf(count()));
          }
        });
  }

  /**
   * Returns the entries up to and including one of them, or none for null. Does not change the
   * file.
   */
  SparseIndex upTo(@Nullable Entry last) {
    int count = last == null ? 0 : last.number + 1;
    return count <= storedCount
        ? new SparseIndex(type, file, count, NO_ENTRIES, 0)
        : new SparseIndex(type, file, storedCount, buffer, count - storedCount);
  }

  private long positionOf(int number) {
    return (long) number * type.entryBytes();
  }

  private SegmentFiles.IndexFile file() {
    return Objects.requireNonNull(file, "the index has no file");
  }
}
