package io.ottla.state.group.cursor;

import java.io.ByteArrayOutputStream;

/** Writes a bit stream in big-endian bit order. Not thread-safe. */
final class BitWriter {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private int currentByte;
  private int bufferedBits;

  /** Writes the {@code count} low-order bits (0 to 64) of the value. */
  void write(long value, int count) {
    for (int i = count - 1; i >= 0; i--) {
      currentByte = (currentByte << 1) | (int) ((value >>> i) & 1);
      bufferedBits++;
      if (bufferedBits == Byte.SIZE) {
        bytes.write(currentByte);
        currentByte = 0;
        bufferedBits = 0;
      }
    }
  }

  /** Pads the last byte with zeros and returns all bytes written. */
  byte[] toBytes() {
    if (bufferedBits > 0) {
      write(0, Byte.SIZE - bufferedBits);
    }
    return bytes.toByteArray();
  }
}
