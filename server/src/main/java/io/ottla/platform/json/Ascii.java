package io.ottla.platform.json;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** Matches ASCII tokens in byte arrays, and slices the arrays. */
public final class Ascii {
  static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  static final long ONES = 0x0101010101010101L;
  static final long HIGH_BITS = 0x8080808080808080L;

  private Ascii() {}

  public static byte[] bytes(String ascii) {
    return ascii.getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns whether JSON allows the byte between its tokens. */
  public static boolean isWhitespace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  /** Returns whether {@code bytes[from, to)} begins with {@code prefix}. */
  public static boolean startsWith(byte[] bytes, int from, int to, byte[] prefix) {
    if (to - from < prefix.length) {
      return false;
    }
    for (int i = 0; i < prefix.length; i++) {
      if (bytes[from + i] != prefix[i]) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the first position of a byte in {@code bytes[from, to)}, or {@code to} if it has none.
   * Tests eight bytes at once, as {@link JsonScanner} does.
   */
  public static int indexOf(byte[] bytes, int from, int to, byte wanted) {
    long pattern = ONES * Byte.toUnsignedInt(wanted);
    int position = from;
    for (; position <= to - Long.BYTES; position += Long.BYTES) {
      long differences = (long) LONGS.get(bytes, position) ^ pattern;
      long matches = (differences - ONES) & ~differences & HIGH_BITS;
      if (matches != 0) {
        return position + Long.numberOfTrailingZeros(matches) / Byte.SIZE;
      }
    }
    while (position < to && bytes[position] != wanted) {
      position++;
    }
    return position;
  }

  /** Wraps {@code bytes[from, to)} without copying. The buffer's position is {@code from}. */
  public static ByteBuffer slice(byte[] bytes, int from, int to) {
    return ByteBuffer.wrap(bytes, from, to - from);
  }
}
