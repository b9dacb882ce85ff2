package io.ottla.service.monitoring.history;

import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A compact table with one row of non-negative longs per key. Immutable.
 *
 * <pre>{@code
 * varint | varint | … | varint | …     one value per column for each key, in key order
 * }</pre>
 *
 * <p>Each value is an unsigned varint of one to nine bytes: seven bits per byte, least significant
 * first, with the high bit set if another byte follows.
 */
final class PackedRows<K> {
  /** Estimated object overhead of a table. */
  private static final int OVERHEAD_BYTES = 64;

  /**
   * Size of a reference to a key. The key itself is not counted, since it is already held
   * elsewhere.
   */
  private static final int KEY_REFERENCE_BYTES = 4;

  private final List<K> keys;
  private final int columns;
  private final byte[] data;
  private final int sizeBytes;

  private PackedRows(List<K> keys, int columns, byte[] data, int sizeBytes) {
    this.keys = keys;
    this.columns = columns;
    this.data = data;
    this.sizeBytes = sizeBytes;
  }

  /** Returns an empty table. */
  static <K> PackedRows<K> empty() {
    return new PackedRows<>(List.of(), 1, new byte[0], 0);
  }

  /**
   * Builds a table with one row per key.
   *
   * @param rowForKey returns the values for a key, one per column
   * @param previous a table whose key list is reused if it is equal to {@code keys}
   */
  static <K> PackedRows<K> of(
      List<K> keys, int columns, Function<K, long[]> rowForKey, PackedRows<K> previous) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(keys.size() * columns * 2);
    for (K key : keys) {
      for (long value : rowForKey.apply(key)) {
        writeVarint(out, value);
      }
    }
    byte[] data = out.toByteArray();
    boolean reusesKeys = keys.equals(previous.keys);
    return new PackedRows<>(
        reusesKeys ? previous.keys : List.copyOf(keys),
        columns,
        data,
        OVERHEAD_BYTES + data.length + (reusesKeys ? 0 : KEY_REFERENCE_BYTES * keys.size()));
  }

  private static void writeVarint(ByteArrayOutputStream out, long value) {
    long remaining = value;
    while (remaining > 0x7f) {
      out.write((int) (remaining & 0x7f) | 0x80);
      remaining >>>= 7;
    }
    out.write((int) remaining);
  }

  /** Returns the estimated heap size, excluding a key list reused from a previous table. */
  int sizeBytes() {
    return sizeBytes;
  }

  /** Returns the values for a key, or empty if it has no row. Takes linear time. */
  Optional<long[]> row(K key) {
    int rowIndex = keys.indexOf(key);
    if (rowIndex < 0) {
      return Optional.empty();
    }
    int position = 0;
    for (int skipped = 0; skipped < rowIndex * columns; position++) {
      if (data[position] >= 0) {
        skipped++;
      }
    }
    long[] row = new long[columns];
    readRow(position, row);
    return Optional.of(row);
  }

  /** Calls the action with each key and its values. The array is reused between calls. */
  void forEach(BiConsumer<K, long[]> action) {
    long[] row = new long[columns];
    int position = 0;
    for (K key : keys) {
      position = readRow(position, row);
      action.accept(key, row);
    }
  }

  /** Decodes the row at a byte position, and returns the position of the next row. */
  private int readRow(int start, long[] row) {
    int position = start;
    for (int column = 0; column < columns; column++) {
      long value = 0;
      int shift = 0;
      while (data[position] < 0) {
        value |= (data[position++] & 0x7fL) << shift;
        shift += 7;
      }
      row[column] = value | (long) data[position++] << shift;
    }
    return position;
  }
}
