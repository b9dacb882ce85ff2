package io.ottla.http.json;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Matches ASCII tokens in byte arrays, and slices the arrays. */
public final class Ascii {
  private Ascii() {}

  public static byte[] bytes(String ascii) {
    return ascii.getBytes(StandardCharsets.US_ASCII);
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

  /** Wraps {@code bytes[from, to)} without copying. The buffer's position is {@code from}. */
  public static ByteBuffer slice(byte[] bytes, int from, int to) {
    return ByteBuffer.wrap(bytes, from, to - from);
  }
}
