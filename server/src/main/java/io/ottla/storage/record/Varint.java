package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * Encodes and decodes zigzag varints, like the Protocol Buffers types sint32 and sint64. Values of
 * small magnitude take few bytes, regardless of sign.
 *
 * <p>Kafka's {@code ByteUtils} is no substitute: it is not public API, and it writes only to
 * buffers and streams, whereas batches are built in arrays.
 */
public final class Varint {
  private Varint() {}

  static int sizeBytes(long value) {
    long zigzag = (value << 1) ^ (value >> 63);
    return zigzag == 0 ? 1 : (70 - Long.numberOfLeadingZeros(zigzag)) / 7;
  }

  /** Reads a varint and advances the buffer's position past it. */
  public static long read(ByteBuffer source) throws CorruptBatchException {
    long raw = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      if (!source.hasRemaining()) {
        throw new CorruptBatchException("varint is truncated");
      }
      byte next = source.get();
      raw |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    throw new CorruptBatchException("varint exceeds 64 bits");
  }

  /** Writes a varint of up to 10 bytes at {@code start}, and returns the position after it. */
  public static int put(byte[] array, int start, long value) {
    long remaining = (value << 1) ^ (value >> 63);
    int position = start;
    while ((remaining & ~0x7fL) != 0) {
      array[position++] = (byte) (remaining | 0x80);
      remaining >>>= 7;
    }
    array[position++] = (byte) remaining;
    return position;
  }
}
