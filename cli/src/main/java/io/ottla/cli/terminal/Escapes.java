package io.ottla.cli.terminal;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Parses backslash escapes in command-line arguments, and escapes output for terminals. */
public final class Escapes {
  private static final int HEX = 16;

  private Escapes() {}

  /**
   * Encodes text as UTF-8, resolving {@code \n}, {@code \t}, {@code \r}, {@code \0}, {@code \\} and
   * hex bytes such as {@code \x1e}.
   *
   * @throws CommandFailure if an escape is invalid
   */
  public static byte[] unescape(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int from = 0;
    for (int index = text.indexOf('\\'); index >= 0; index = text.indexOf('\\', from)) {
      bytes.writeBytes(text.substring(from, index).getBytes(StandardCharsets.UTF_8));
      if (index + 1 == text.length()) {
        throw CommandFailure.usage("'" + text + "' ends with an incomplete escape: \\");
      }
      char letter = text.charAt(index + 1);
      bytes.write(letter == 'x' ? parseHexByte(text, index + 2) : unescapeChar(letter));
      from = index + (letter == 'x' ? 4 : 2);
    }
    bytes.writeBytes(text.substring(from).getBytes(StandardCharsets.UTF_8));
    return bytes.toByteArray();
  }

  /**
   * Makes bytes safe to print on a terminal. Escapes invalid UTF-8 and all control characters
   * except tab and line feed. JSON without such bytes remains valid JSON.
   */
  static byte[] sanitize(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer text = CharBuffer.allocate(bytes.length);
    StringBuilder sanitized = new StringBuilder(bytes.length);
    while (in.hasRemaining()) {
      boolean malformed = decoder.decode(in, text.clear(), true).isError();
      sanitized.append(sanitize(text.flip().toString()));
      if (malformed) {
        sanitized.append("\\x").append(HexFormat.of().toHexDigits(in.get()));
      }
    }
    return sanitized.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** Escapes all control characters except tab and line feed. */
  static String sanitize(String text) {
    StringBuilder sanitized = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (!Character.isISOControl(c) || c == '\t' || c == '\n') {
        sanitized.append(c);
      } else {
        sanitized.append(c < ' ' ? "\\x" : "\\u00").append(HexFormat.of().toHexDigits((byte) c));
      }
    }
    return sanitized.toString();
  }

  private static char unescapeChar(char letter) {
    return switch (letter) {
      case 'n' -> '\n';
      case 't' -> '\t';
      case 'r' -> '\r';
      case '0' -> '\0';
      case '\\' -> '\\';
      default ->
          throw CommandFailure.usage(
              "unknown escape \\" + letter + "; use \\n \\t \\r \\0 \\x1e or \\\\");
    };
  }

  private static int parseHexByte(String text, int index) {
    int high = index + 1 < text.length() ? Character.digit(text.charAt(index), HEX) : -1;
    int low = high < 0 ? -1 : Character.digit(text.charAt(index + 1), HEX);
    if (low < 0) {
      throw CommandFailure.usage("\\x requires two hexadecimal digits, as in \\x1e");
    }
    return high * HEX + low;
  }
}
