package io.ottla.http.json;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A growable byte buffer for writing JSON. The caller is responsible for the structure, including
 * commas. Not thread-safe.
 */
public final class JsonBuffer {
  private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
  private static final int MAX_NUMBER_BYTES = 20;

  /** The digits of 00 to 99. */
  private static final byte[] DIGIT_PAIRS = buildDigitPairs();

  private static byte[] buildDigitPairs() {
    byte[] pairs = new byte[200];
    for (int i = 0; i < 100; i++) {
      pairs[2 * i] = (byte) ('0' + i / 10);
      pairs[2 * i + 1] = (byte) ('0' + i % 10);
    }
    return pairs;
  }

  private byte[] bytes;
  private int lengthBytes;
  private boolean isShared;

  /** Creates an empty buffer with a capacity of at least {@code initialBytes}. */
  public JsonBuffer(int initialBytes) {
    bytes = new byte[Math.max(64, initialBytes)];
  }

  private JsonBuffer(byte[] shared) {
    bytes = shared;
    lengthBytes = shared.length;
    isShared = true;
  }

  /** Returns a full buffer that refers to a constant array. A write copies the array first. */
  public static JsonBuffer ofShared(byte[] content) {
    return new JsonBuffer(content);
  }

  /** Returns the heap that only this buffer keeps in use. */
  public int heapBytes() {
    return isShared ? 0 : bytes.length;
  }

  /** Frees the unused capacity. */
  public void trim() {
    if (lengthBytes < bytes.length) {
      bytes = Arrays.copyOf(bytes, lengthBytes);
    }
  }

  /**
   * Returns the backing array, whose content is {@code [0, lengthBytes())}. A later write may
   * replace the array.
   */
  public byte[] array() {
    return bytes;
  }

  /** Returns the number of bytes written. */
  public int lengthBytes() {
    return lengthBytes;
  }

  /** Appends ASCII text without escaping. */
  public JsonBuffer raw(String ascii) {
    int size = ascii.length();
    ensureRemaining(size);
    for (int i = 0; i < size; i++) {
      bytes[lengthBytes + i] = (byte) ascii.charAt(i);
    }
    lengthBytes += size;
    return this;
  }

  /** Appends {@code json[from, to)} without escaping. */
  public JsonBuffer raw(byte[] json, int from, int to) {
    ensureRemaining(to - from);
    System.arraycopy(json, from, bytes, lengthBytes, to - from);
    lengthBytes += to - from;
    return this;
  }

  /** Appends one ASCII character without escaping. */
  public JsonBuffer raw(char ascii) {
    ensureRemaining(1);
    bytes[lengthBytes++] = (byte) ascii;
    return this;
  }

  /** Appends the buffer's remaining bytes without escaping. Does not change its position. */
  public JsonBuffer raw(ByteBuffer json) {
    int size = json.remaining();
    ensureRemaining(size);
    json.get(json.position(), bytes, lengthBytes, size);
    lengthBytes += size;
    return this;
  }

  /** Replaces every CR and LF at or after {@code fromBytes} with a space. */
  public void replaceLineBreaks(int fromBytes) {
    for (int i = fromBytes; i < lengthBytes; i++) {
      if (bytes[i] == '\n' || bytes[i] == '\r') {
        bytes[i] = ' ';
      }
    }
  }

  /** Discards all but the first {@code toBytes} bytes. */
  public void truncateTo(int toBytes) {
    lengthBytes = toBytes;
  }

  /** Appends an integer. */
  public JsonBuffer number(long value) {
    ensureRemaining(MAX_NUMBER_BYTES);
    if (value == Long.MIN_VALUE) {
      return raw(Long.toString(value));
    }
    long remaining = Math.abs(value);
    int digits = 1;
    for (long power = 10; digits < 19 && remaining >= power; power *= 10) {
      digits++;
    }
    if (value < 0) {
      bytes[lengthBytes++] = '-';
    }
    int position = lengthBytes + digits;
    lengthBytes = position;
    while (remaining >= 100) {
      int pair = 2 * (int) (remaining % 100);
      remaining /= 100;
      bytes[--position] = DIGIT_PAIRS[pair + 1];
      bytes[--position] = DIGIT_PAIRS[pair];
    }
    if (remaining >= 10) {
      bytes[--position] = DIGIT_PAIRS[2 * (int) remaining + 1];
      bytes[--position] = DIGIT_PAIRS[2 * (int) remaining];
    } else {
      bytes[--position] = (byte) ('0' + remaining);
    }
    return this;
  }

  /** Appends a finite number. Integral values below 10^15 are written without a fraction. */
  public JsonBuffer number(double value) {
    if (value == Math.rint(value) && Math.abs(value) < 1e15) {
      return number((long) value);
    }
    return raw(Double.toString(value));
  }

  /** Appends a quoted and escaped string. */
  public JsonBuffer string(String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    return string(utf8, 0, utf8.length);
  }

  /** Appends {@code utf8[from, to)}, which must be valid UTF-8, as a quoted and escaped string. */
  public JsonBuffer string(byte[] utf8, int from, int to) {
    ensureRemaining(to - from + 2);
    bytes[lengthBytes++] = '"';
    int i = from;
    while (i < to) {
      int start = i;
      while (i < to && needsNoEscape(utf8[i])) {
        i++;
      }
      ensureRemaining(i - start + (to - i) + 8);
      System.arraycopy(utf8, start, bytes, lengthBytes, i - start);
      lengthBytes += i - start;
      if (i < to) {
        writeEscaped(utf8[i++]);
      }
    }
    ensureRemaining(1);
    bytes[lengthBytes++] = '"';
    return this;
  }

  /** Appends null, a number, a boolean, a list or a map as such, and anything else as a string. */
  public JsonBuffer value(@Nullable Object value) {
    switch (value) {
      case null -> raw("null");
      case Double number -> number(number);
      case Number number -> number(number.longValue());
      case Boolean flag -> raw(flag ? "true" : "false");
      case List<?> elements -> {
        raw('[');
        for (int i = 0; i < elements.size(); i++) {
          if (i > 0) {
            raw(',');
          }
          value(elements.get(i));
        }
        raw(']');
      }
      case Map<?, ?> members -> {
        String prefix = "{";
        for (Map.Entry<?, ?> member : members.entrySet()) {
          raw(prefix).string(String.valueOf(member.getKey())).raw(':');
          value(member.getValue());
          prefix = ",";
        }
        raw(members.isEmpty() ? "{}" : "}");
      }
      default -> string(value.toString());
    }
    return this;
  }

  /** Appends the buffer's remaining bytes as a quoted base64 string. */
  public JsonBuffer base64(ByteBuffer binary) {
    ByteBuffer encoded = Base64.getEncoder().encode(binary.duplicate());
    return raw('"').raw(encoded).raw('"');
  }

  /** Returns the content as a string, for tests and logs. */
  @Override
  public String toString() {
    return new String(bytes, 0, lengthBytes, StandardCharsets.UTF_8);
  }

  /** Returns a copy of the content. */
  public byte[] toByteArray() {
    return Arrays.copyOf(bytes, lengthBytes);
  }

  /** Returns how many bytes the escapes of {@link #string} add to UTF-8 text. */
  public static long escapeBytes(byte[] utf8) {
    long added = 0;
    for (byte b : utf8) {
      if (!needsNoEscape(b)) {
        added += b == '"' || b == '\\' || b == '\n' || b == '\r' || b == '\t' ? 1 : 5;
      }
    }
    return added;
  }

  private static boolean needsNoEscape(byte b) {
    return b != '"' && b != '\\' && (b >= 0x20 || b < 0) && b != 0x7f;
  }

  private void writeEscaped(byte b) {
    bytes[lengthBytes++] = '\\';
    switch (b) {
      case '"', '\\' -> bytes[lengthBytes++] = b;
      case '\n' -> bytes[lengthBytes++] = 'n';
      case '\r' -> bytes[lengthBytes++] = 'r';
      case '\t' -> bytes[lengthBytes++] = 't';
      default -> {
        bytes[lengthBytes++] = 'u';
        bytes[lengthBytes++] = '0';
        bytes[lengthBytes++] = '0';
        bytes[lengthBytes++] = HEX[b >> 4];
        bytes[lengthBytes++] = HEX[b & 0xf];
      }
    }
  }

  private void ensureRemaining(int requiredBytes) {
    if (bytes.length - lengthBytes < requiredBytes) {
      long newCapacity = Math.max((long) lengthBytes + requiredBytes, 2L * bytes.length);
      bytes = Arrays.copyOf(bytes, (int) Math.min(newCapacity, Integer.MAX_VALUE - 8));
      isShared = false;
    }
  }
}
