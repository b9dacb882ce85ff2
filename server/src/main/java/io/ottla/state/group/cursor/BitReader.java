package io.ottla.state.group.cursor;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/** Reads the output of a {@link BitWriter}. Has one owner at a time. */
final class BitReader {
  private final ByteBuffer bytes;
  private int current;
  private int currentBits;

  BitReader(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  /**
   * Returns the next {@code count} bits, 0 to 64, as the lowest bits of the result.
   *
   * @throws BufferUnderflowException when there are fewer bits
   */
  long read(int count) {
    long value = 0;
    for (int i = 0; i < count; i++) {
      if (currentBits == 0) {
        current = bytes.get();
        currentBits = Byte.SIZE;
      }
      currentBits--;
      value = (value << 1) | ((current >>> currentBits) & 1);
    }
    return value;
  }
}
