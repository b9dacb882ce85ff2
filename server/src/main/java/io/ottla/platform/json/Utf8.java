package io.ottla.platform.json;

import static io.ottla.platform.json.Ascii.HIGH_BITS;
import static io.ottla.platform.json.Ascii.LONGS;

import io.ottla.platform.result.ServiceException;
import java.nio.charset.StandardCharsets;

/**
 * Strict UTF-8 validation and encoding (RFC 3629: no overlong encodings, no surrogates, nothing
 * above U+10FFFF).
 */
public final class Utf8 {
  private Utf8() {}

  /**
   * Returns whether {@code bytes[from, to)} is valid UTF-8. This runs for every event, so it skips
   * eight ASCII bytes at a time, where Guava's {@code isWellFormed} reads one.
   */
  public static boolean isValid(byte[] bytes, int from, int to) {
    int i = from;
    while (i < to) {
      if (i + 8 <= to && ((long) LONGS.get(bytes, i) & HIGH_BITS) == 0) {
        i += 8;
      } else if (bytes[i] >= 0) {
        i++;
      } else {
        int size = sequenceSizeBytes(bytes, i, to);
        if (size == 0) {
          return false;
        }
        i += size;
      }
    }
    return true;
  }

  /** Returns the length of the multi-byte sequence at {@code i}, or 0 if it is invalid. */
  private static int sequenceSizeBytes(byte[] bytes, int i, int to) {
    int lead = bytes[i] & 0xff;
    int size = lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
    if (size == 0 || i + size > to) {
      return 0;
    }
    int second = bytes[i + 1] & 0xff;
    int minSecond =
        switch (lead) {
          case 0xe0 -> 0xa0;
          case 0xf0 -> 0x90;
          default -> 0x80;
        };
    int maxSecond =
        switch (lead) {
          case 0xed -> 0x9f;
          case 0xf4 -> 0x8f;
          default -> 0xbf;
        };
    if (second < minSecond || second > maxSecond) {
      return 0;
    }
    for (int k = 2; k < size; k++) {
      if ((bytes[i + k] & 0xc0) != 0x80) {
        return 0;
      }
    }
    return size;
  }

  /**
   * Encodes text as UTF-8.
   *
   * @param field the name of the request field, for error messages
   * @throws ServiceException if the text contains an unpaired surrogate
   */
  public static byte[] encode(String text, String field) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isSurrogate(c)) {
        boolean isPair =
            Character.isHighSurrogate(c)
                && i + 1 < text.length()
                && Character.isLowSurrogate(text.charAt(i + 1));
        if (!isPair) {
          throw ServiceException.invalid(
              field, "\"" + field + "\" contains an unpaired surrogate.");
        }
        i++;
      }
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
