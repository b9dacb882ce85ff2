package io.ottla.service.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Locale;

/** A text to search for, either exactly or regardless of case and ASCII white space. Immutable. */
final class TextPattern {
  private final boolean isLoose;
  private final boolean isAscii;
  private final BytePattern pattern;

  TextPattern(ByteBuffer text, boolean isLoose) {
    String decoded = UTF_8.decode(text.duplicate()).toString();
    byte[] bytes = decoded.getBytes(UTF_8);
    this.isLoose = isLoose;
    this.isAscii = bytes.length == decoded.length();
    this.pattern = new BytePattern(isLoose ? ByteBuffer.wrap(fold(bytes, 0, bytes.length)) : text);
  }

  /** Returns whether {@code bytes[from, to)} contains the text. */
  boolean occursIn(byte[] bytes, int from, int to) {
    if (!isLoose) {
      return pattern.occursIn(bytes, from, to);
    }
    byte[] folded = fold(bytes, from, to);
    return pattern.occursIn(folded, 0, folded.length);
  }

  /** Upper case, unlike lower case, does not depend on a letter's position in its word. */
  private byte[] fold(byte[] bytes, int from, int to) {
    byte[] folded =
        isAscii
            ? Arrays.copyOfRange(bytes, from, to)
            : new String(bytes, from, to - from, UTF_8).toUpperCase(Locale.ROOT).getBytes(UTF_8);
    int length = 0;
    for (byte next : folded) {
      if (next != ' ' && (next < '\t' || next > '\r')) {
        folded[length++] = next >= 'a' && next <= 'z' ? (byte) (next - 'a' + 'A') : next;
      }
    }
    return Arrays.copyOf(folded, length);
  }
}
