package io.ottla.storage.segment;

import java.nio.ByteBuffer;

/**
 * The formats of a segment's two indexes, which are Kafka's. An index is a sequence of entries,
 * each with a key and a value. Both are at least 0, and strictly increasing. The files have no
 * checksum; instead, readers validate an entry against the batch that it points to.
 */
enum IndexType {
  /**
   * Maps offsets to positions in the segment file. Each entry describes one batch.
   *
   * <pre>{@code
   * 00000000000000001000.index       int lastOffset - baseOffset | int positionBytes
   * }</pre>
   */
  OFFSET(SegmentNames.OFFSET_INDEX_SUFFIX, Integer.BYTES),

  /**
   * Maps timestamps to offsets. An entry describes the first batch with its timestamp, and no
   * record up to and including that batch has a greater one.
   *
   * <pre>{@code
   * 00000000000000001000.timeindex   long maxTimestampMs | int lastOffset - baseOffset
   * }</pre>
   */
  TIME(SegmentNames.TIME_INDEX_SUFFIX, Long.BYTES);

  private final String suffix;
  private final int keyBytes;

  IndexType(String suffix, int keyBytes) {
    this.suffix = suffix;
    this.keyBytes = keyBytes;
  }

  String suffix() {
    return suffix;
  }

  int entryBytes() {
    return keyBytes + Integer.BYTES;
  }

  /** Returns the key of the entry with a zero-based number. */
  long key(ByteBuffer entries, int number) {
    int position = number * entryBytes();
    return keyBytes == Long.BYTES ? entries.getLong(position) : entries.getInt(position);
  }

  /** Returns the value of the entry with a zero-based number. */
  int value(ByteBuffer entries, int number) {
    return entries.getInt(number * entryBytes() + keyBytes);
  }

  void put(ByteBuffer entries, int number, long key, int value) {
    int position = number * entryBytes();
    if (keyBytes == Long.BYTES) {
      entries.putLong(position, key);
    } else {
      entries.putInt(position, Math.toIntExact(key));
    }
    entries.putInt(position + keyBytes, value);
  }

  /** Checks that the buffer consists of complete entries, whose keys and values increase. */
  void checkOrder(ByteBuffer entries) throws CorruptIndexException {
    if (entries.limit() % entryBytes() != 0) {
      throw new CorruptIndexException("the last index entry is incomplete");
    }
    long previousKey = -1;
    int previousValue = -1;
    for (int number = 0; number < entries.limit() / entryBytes(); number++) {
      if (key(entries, number) <= previousKey || value(entries, number) <= previousValue) {
        throw new CorruptIndexException("the index entries are out of order");
      }
      previousKey = key(entries, number);
      previousValue = value(entries, number);
    }
  }
}
