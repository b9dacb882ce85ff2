package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * Predicts whether gzip is worth its time. It is slowest on input without repeated sequences, such
 * as encrypted or already compressed values in base64, on which it also gains least. Stateless.
 */
final class Repetitions {
  private static final int SEQUENCE_BYTES = 5;
  private static final int TABLE_BITS = 13;

  /** 2^64 divided by the golden ratio; see Knuth's multiplicative hashing. */
  private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

  private Repetitions() {}

  /**
   * Returns whether about {@code minBytes} or more of the remaining bytes repeat a sequence from
   * the preceding few kilobytes. Stops as soon as it has found them, and does not consume the
   * buffer.
   */
  static boolean atLeast(int minBytes, ByteBuffer bytes) {
    int[] recentHashes = new int[1 << TABLE_BITS];
    int repeatedBytes = 0;
    int position = bytes.position();
    while (position <= bytes.limit() - Long.BYTES && repeatedBytes < minBytes) {
      long sequence = bytes.getLong(position) >>> (Byte.SIZE * (Long.BYTES - SEQUENCE_BYTES));
      int hash = (int) ((sequence * MULTIPLIER) >>> Integer.SIZE);
      int slot = hash >>> (Integer.SIZE - TABLE_BITS);
      if (recentHashes[slot] == hash) {
        repeatedBytes += SEQUENCE_BYTES;
        position += SEQUENCE_BYTES;
      } else {
        recentHashes[slot] = hash;
        position++;
      }
    }
    return repeatedBytes >= minBytes;
  }
}
