package io.ottla.state.group.cursor;

import java.io.ByteArrayOutputStream;

/** Writes numbers bit by bit, the highest bit first. Has one owner at a time. */
final class BitWriter {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private int current;
  private int currentBits;

  /** Writes the lowest {@code count} bits, 0 to 64. */
  void write(long value, int count) {
    for (int i = count - 1; i >= 0; i--) {
      current = (current << 1) | (int) ((value >>> i) & 1);
      currentBits++;
      if (currentBits == Byte.SIZE) {
        bytes.write(current);
        current = 0;
        currentBits = 0;
      }
    }
  }

  /** Returns all written bits; zeros fill the last byte. */
  byte[] toBytes() {
    if (currentBits > 0) {
      write(0, Byte.SIZE - currentBits);
    }
    return bytes.toByteArray();
  }
}
