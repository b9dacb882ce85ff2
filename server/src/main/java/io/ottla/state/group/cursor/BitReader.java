package io.ottla.state.group.cursor;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/** Reads a bit stream written by {@link BitWriter}. Not thread-safe. */
final class BitReader {
  private final ByteBuffer bytes;
  private int currentByte;
  private int remainingBits;

  BitReader(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  /**
   * Reads the next {@code count} bits (0 to 64) into the low-order bits of the result.
   *
   * @throws BufferUnderflowException if fewer bits remain
   */
  long read(int count) {
    long value = 0;
    for (int i = 0; i < count; i++) {
      if (remainingBits == 0) {
        currentByte = bytes.get();
        remainingBits = Byte.SIZE;
      }
      remainingBits--;
      value = (value << 1) | ((currentByte >>> remainingBits) & 1);
    }
    return value;
  }
}
