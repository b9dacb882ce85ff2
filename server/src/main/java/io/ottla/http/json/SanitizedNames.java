package io.ottla.http.json;

import io.ottla.platform.json.Ascii;
import java.io.InputStream;
import java.util.HexFormat;

/**
 * An input stream over JSON that replaces each escaped unpaired surrogate in a field name with the
 * escape for U+FFFD. RFC 8259 allows such names, but Jackson rejects them. Byte positions are
 * preserved, so values can still be sliced from the original input. Not thread-safe.
 */
final class SanitizedNames extends InputStream {
  private static final byte[] REPLACEMENT = Ascii.bytes("\\ufffd");

  private final byte[] bytes;
  private final int to;
  private int position;

  /** The end (exclusive) of the most recent string. */
  private int stringEnd;

  private boolean isName;

  /** The end (exclusive) of the most recent escape or escaped surrogate pair. */
  private int escapeEnd;

  private boolean isReplaced;

  /** Creates a stream over {@code bytes[from, to)}, which need not be valid JSON. */
  SanitizedNames(byte[] bytes, int from, int to) {
    this.bytes = bytes;
    this.position = from;
    this.to = to;
  }

  /** Returns whether the input may contain an escaped surrogate, which is rare. */
  static boolean mayBeNeeded(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\\' && Character.isSurrogate(escapedCharAt(bytes, i, to))) {
        return true;
      }
    }
    return false;
  }

  /** Decodes the Unicode escape at the given position. Returns 0 if there is none. */
  private static char escapedCharAt(byte[] bytes, int position, int to) {
    if (to - position < REPLACEMENT.length
        || bytes[position] != '\\'
        || bytes[position + 1] != 'u') {
      return 0;
    }
    int unit = 0;
    for (int i = position + 2; i < position + REPLACEMENT.length; i++) {
      if (!HexFormat.isHexDigit(bytes[i])) {
        return 0;
      }
      unit = unit << 4 | HexFormat.fromHexDigit(bytes[i]);
    }
    return (char) unit;
  }

  @Override
  public int read() {
    return position < to ? Byte.toUnsignedInt(nextByte()) : -1;
  }

  @Override
  public int read(byte[] buffer, int from, int length) {
    int count = Math.min(length, to - position);
    for (int i = 0; i < count; i++) {
      buffer[from + i] = nextByte();
    }
    return count == 0 && length > 0 ? -1 : count;
  }

  private byte nextByte() {
    if (position >= stringEnd && bytes[position] == '"') {
      beginString();
    } else if (isName && position < stringEnd && position >= escapeEnd && bytes[position] == '\\') {
      beginEscape();
    }
    boolean inReplacement = isReplaced && position < escapeEnd;
    byte next =
        inReplacement ? REPLACEMENT[REPLACEMENT.length - (escapeEnd - position)] : bytes[position];
    position++;
    return next;
  }

  private void beginString() {
    int end = position + 1;
    while (end < to && bytes[end] != '"') {
      end += bytes[end] == '\\' ? 2 : 1;
    }
    stringEnd = end + 1;
    int nextToken = Json.skipWhitespace(bytes, stringEnd, to);
    isName = nextToken < to && bytes[nextToken] == ':';
  }

  private void beginEscape() {
    char unit = escapedCharAt(bytes, position, to);
    boolean isPair =
        Character.isSurrogatePair(unit, escapedCharAt(bytes, position + REPLACEMENT.length, to));
    isReplaced = Character.isSurrogate(unit) && !isPair;
    escapeEnd = position + (isPair ? 2 * REPLACEMENT.length : isReplaced ? REPLACEMENT.length : 2);
  }
}
