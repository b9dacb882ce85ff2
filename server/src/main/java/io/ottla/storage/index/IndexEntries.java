package io.ottla.storage.index;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The entries of an {@link IndexFile} that is being built. They take at most 4 MiB. Not
 * thread-safe.
 *
 * <p>An entry has a hash in its upper 32 bits, and an offset relative to the file's base offset in
 * the lower ones. Sorting entries therefore orders the offsets of each hash.
 */
public final class IndexEntries {
  /** The number of entries at which a file is full. The last record may add one more. */
  static final int MAX_ENTRIES = 1 << 19;

  /** The maximum number of offsets that a file covers. */
  public static final long MAX_OFFSETS = Integer.MAX_VALUE;

  /** The hash under which all framed keys are listed. A collision only adds candidates. */
  static final int FRAMED_HASH = 0;

  private static final int INITIAL_ENTRIES = 1024;

  private final SipHash function;
  private final long baseOffset;
  private long[] entries = new long[INITIAL_ENTRIES];
  private int count;

  /** Creates an empty list for the offsets from {@code baseOffset}. */
  public IndexEntries(long baseOffset, SipHash function) {
    this.baseOffset = baseOffset;
    this.function = function;
  }

  static long entry(int hash, long relativeOffset) {
    return ((long) hash << Integer.SIZE) | Math.toIntExact(relativeOffset);
  }

  static long relativeOffset(long entry) {
    return (int) entry;
  }

  static int hash(SipHash function, ByteBuffer value) {
    return (int) function.hash(value);
  }

  /** Adds a record with a key or an id. The list must not be full. */
  public void add(long offset, ByteBuffer value, boolean isFramed) {
    int hash = hash(function, value);
    append(entry(hash, offset - baseOffset));
    if (isFramed && hash != FRAMED_HASH) {
      append(entry(FRAMED_HASH, offset - baseOffset));
    }
  }

  private void append(long entry) {
    if (count == entries.length) {
      entries = Arrays.copyOf(entries, Math.min(2 * count, MAX_ENTRIES + 1));
    }
    entries[count++] = entry;
  }

  public boolean isFull() {
    return count >= MAX_ENTRIES;
  }

  long baseOffset() {
    return baseOffset;
  }

  SipHash function() {
    return function;
  }

  int count() {
    return count;
  }

  /** Returns an array that starts with the {@link #count} entries in ascending order. */
  long[] sort() {
    Arrays.sort(entries, 0, count);
    return entries;
  }
}
