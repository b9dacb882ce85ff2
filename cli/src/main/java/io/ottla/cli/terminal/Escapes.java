package io.ottla.cli.terminal;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Bytes as they are written on a command line: {@code \n}, {@code \t}, {@code \r}, {@code \0}. */
public final class Escapes {
  private static final int HEX = 16;

  private Escapes() {}

  /**
   * Returns the bytes that a text stands for, in UTF-8. {@code \x1e} stands for one byte of any
   * value.
   */
  public static byte[] bytes(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int from = 0;
    for (int at = text.indexOf('\\'); at >= 0; at = text.indexOf('\\', from)) {
      bytes.writeBytes(text.substring(from, at).getBytes(StandardCharsets.UTF_8));
      if (at + 1 == text.length()) {
        throw CommandFailure.usage("'" + text + "' ends with a lone \\");
      }
      char letter = text.charAt(at + 1);
      bytes.write(letter == 'x' ? hex(text, at + 2) : escaped(letter));
      from = at + (letter == 'x' ? 4 : 2);
    }
    bytes.writeBytes(text.substring(from).getBytes(StandardCharsets.UTF_8));
    return bytes.toByteArray();
  }

  /**
   * Returns bytes that cannot steer a terminal. Control characters but for tabs and line feeds
   * become escapes, and so do bytes that are not UTF-8. JSON without such bytes stays JSON.
   */
  static byte[] harmless(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer text = CharBuffer.allocate(bytes.length);
    StringBuilder shown = new StringBuilder(bytes.length);
    while (in.hasRemaining()) {
      boolean isStuck = decoder.decode(in, text.clear(), true).isError();
      shown.append(harmless(text.flip().toString()));
      if (isStuck) {
        shown.append("\\x").append(HexFormat.of().toHexDigits(in.get()));
      }
    }
    return shown.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** Returns a text that cannot steer a terminal. */
  static String harmless(String text) {
    StringBuilder shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (!Character.isISOControl(c) || c == '\t' || c == '\n') {
        shown.append(c);
      } else {
        shown.append(c < ' ' ? "\\x" : "\\u00").append(HexFormat.of().toHexDigits((byte) c));
      }
    }
    return shown.toString();
  }

  private static char escaped(char letter) {
    return switch (letter) {
      case 'n' -> '\n';
      case 't' -> '\t';
      case 'r' -> '\r';
      case '0' -> '\0';
      case '\\' -> '\\';
      default ->
          throw CommandFailure.usage("\\" + letter + " is none of \\n \\t \\r \\0 \\x1e and \\\\");
    };
  }

  private static int hex(String text, int at) {
    int high = at + 1 < text.length() ? Character.digit(text.charAt(at), HEX) : -1;
    int low = high < 0 ? -1 : Character.digit(text.charAt(at + 1), HEX);
    if (low < 0) {
      throw CommandFailure.usage("\\x needs two hexadecimal digits, as in \\x1e");
    }
    return high * HEX + low;
  }
}
