package io.ottla.service.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Decodes the escape sequences of JSON strings (RFC 8259, section 7) in values that need not be
 * valid JSON. Stateless.
 */
final class JsonEscapes {
  private static final String ESCAPE_LETTERS = "\"\\/bfnrt";
  private static final String ESCAPED_CHARACTERS = "\"\\/\b\f\n\r\t";
  private static final int UNICODE_ESCAPE_LENGTH = 6;

  private JsonEscapes() {}

  /**
   * Returns whether JSON encoders may escape part of a UTF-8 text. In practice, none escapes ASCII
   * letters, digits, spaces or the punctuation in identifiers and times.
   */
  static boolean mayBeEscaped(ByteBuffer text) {
    return UTF_8
        .decode(text.duplicate())
        .chars()
        .anyMatch(c -> c >= 0x80 || !(Character.isLetterOrDigit(c) || " -_.,:".indexOf(c) >= 0));
  }

  /** Returns whether {@code bytes[from, to)} contains a backslash. */
  static boolean mayOccurIn(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\\') {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns {@code bytes[from, to)} as UTF-8 with all valid escape sequences decoded. Invalid ones
   * are kept.
   */
  static byte[] decode(byte[] bytes, int from, int to) {
    String text = new String(bytes, from, to - from, UTF_8);
    StringBuilder decoded = new StringBuilder(text.length());
    int position = 0;
    while (position < text.length()) {
      boolean isEscape = text.charAt(position) == '\\' && position + 1 < text.length();
      int letter = isEscape ? ESCAPE_LETTERS.indexOf(text.charAt(position + 1)) : -1;
      if (letter >= 0) {
        decoded.append(ESCAPED_CHARACTERS.charAt(letter));
        position += 2;
      } else if (isEscape && isUnicodeEscape(text, position)) {
        decoded.append(
            (char) HexFormat.fromHexDigits(text, position + 2, position + UNICODE_ESCAPE_LENGTH));
        position += UNICODE_ESCAPE_LENGTH;
      } else {
        decoded.append(text.charAt(position++));
      }
    }
    return decoded.toString().getBytes(UTF_8);
  }

  private static boolean isUnicodeEscape(String text, int position) {
    int end = position + UNICODE_ESCAPE_LENGTH;
    return end <= text.length()
        && text.charAt(position + 1) == 'u'
        && text.substring(position + 2, end).chars().allMatch(HexFormat::isHexDigit);
  }
}
