package io.ottla.service.monitoring.history;

import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Rows of numbers by key, in little memory. Immutable.
 *
 * <pre>{@code
 * number | number | … | number | …     columns numbers for each key, in the order of the keys
 * }</pre>
 *
 * Each number is 0 or more, and takes seven bits per byte, the lowest first. The highest bit of a
 * byte says that another byte follows. So a row takes one to nine bytes for each number.
 */
final class PackedRows<K> {
  /** The memory of the objects around the numbers. */
  private static final int FIXED_BYTES = 64;

  /** The memory of a reference to a key. The server holds the key itself anyway. */
  private static final int KEY_BYTES = 4;

  private final List<K> keys;
  private final int columns;
  private final byte[] numbers;
  private final int sizeBytes;

  private PackedRows(List<K> keys, int columns, byte[] numbers, int sizeBytes) {
    this.keys = keys;
    this.columns = columns;
    this.numbers = numbers;
    this.sizeBytes = sizeBytes;
  }

  /** Returns no rows. */
  static <K> PackedRows<K> none() {
    return new PackedRows<>(List.of(), 1, new byte[0], 0);
  }

  /**
   * Packs a row for each key.
   *
   * @param before rows that often have the same keys, whose list is then shared
   * @param row returns the numbers of a key, as many as there are columns
   */
  static <K> PackedRows<K> of(
      List<K> keys, int columns, Function<K, long[]> row, PackedRows<K> before) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream(keys.size() * columns * 2);
    for (K key : keys) {
      for (long number : row.apply(key)) {
        put(packed, number);
      }
    }
    byte[] numbers = packed.toByteArray();
    boolean isShared = keys.equals(before.keys);
    return new PackedRows<>(
        isShared ? before.keys : List.copyOf(keys),
        columns,
        numbers,
        FIXED_BYTES + numbers.length + (isShared ? 0 : KEY_BYTES * keys.size()));
  }

  private static void put(ByteArrayOutputStream packed, long number) {
    long rest = number;
    while (rest > 0x7f) {
      packed.write((int) (rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    packed.write((int) rest);
  }

  /** Returns the memory of these rows, without a list of keys that is shared with rows before. */
  int sizeBytes() {
    return sizeBytes;
  }

  /** Returns the numbers of a key; empty if it has no row. */
  Optional<long[]> row(K key) {
    int wanted = keys.indexOf(key);
    if (wanted < 0) {
      return Optional.empty();
    }
    int at = 0;
    for (int skipped = 0; skipped < wanted * columns; at++) {
      if (numbers[at] >= 0) {
        skipped++;
      }
    }
    long[] row = new long[columns];
    read(at, row);
    return Optional.of(row);
  }

  /** Calls back with each key and its numbers. The array is reused. */
  void forEach(BiConsumer<K, long[]> action) {
    long[] row = new long[columns];
    int at = 0;
    for (K key : keys) {
      at = read(at, row);
      action.accept(key, row);
    }
  }

  /** Reads the row that begins at a position, and returns the position behind it. */
  private int read(int start, long[] row) {
    int at = start;
    for (int column = 0; column < columns; column++) {
      long number = 0;
      int shift = 0;
      while (numbers[at] < 0) {
        number |= (numbers[at++] & 0x7fL) << shift;
        shift += 7;
      }
      row[column] = number | (long) numbers[at++] << shift;
    }
    return at;
  }
}
