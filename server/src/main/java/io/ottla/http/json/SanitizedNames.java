package io.ottla.http.json;

import java.io.InputStream;
import java.util.HexFormat;

/**
 * A JSON text in whose names the escape of U+FFFD stands for each half of a surrogate pair that is
 * alone. RFC 8259 allows such names, but the parser refuses them. Every byte keeps its position, so
 * values are still cut from the text as it came. One owner at a time.
 */
final class SanitizedNames extends InputStream {
  private static final byte[] REPLACEMENT = Ascii.bytes("\\ufffd");

  private final byte[] bytes;
  private final int to;
  private int at;

  /** The position behind the string that was begun last. */
  private int stringEnd;

  private boolean isName;

  /** The position behind the escape, or the pair of them, that was begun last. */
  private int escapeEnd;

  private boolean isReplaced;

  /** Reads {@code bytes[from, to)}, which need not be valid. */
  SanitizedNames(byte[] bytes, int from, int to) {
    this.bytes = bytes;
    this.at = from;
    this.to = to;
  }

  /** Returns whether the text may have an escaped surrogate anywhere. Few texts do. */
  static boolean mayBeNeeded(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\\' && Character.isSurrogate(unitAt(bytes, i, to))) {
        return true;
      }
    }
    return false;
  }

  /** Returns what an escape of four hexadecimal digits stands for; 0 if there is none. */
  private static char unitAt(byte[] bytes, int at, int to) {
    if (to - at < REPLACEMENT.length || bytes[at] != '\\' || bytes[at + 1] != 'u') {
      return 0;
    }
    int unit = 0;
    for (int i = at + 2; i < at + REPLACEMENT.length; i++) {
      if (!HexFormat.isHexDigit(bytes[i])) {
        return 0;
      }
      unit = unit << 4 | HexFormat.fromHexDigit(bytes[i]);
    }
    return (char) unit;
  }

  @Override
  public int read() {
    return at < to ? Byte.toUnsignedInt(next()) : -1;
  }

  @Override
  public int read(byte[] into, int from, int most) {
    int count = Math.min(most, to - at);
    for (int i = 0; i < count; i++) {
      into[from + i] = next();
    }
    return count == 0 && most > 0 ? -1 : count;
  }

  private byte next() {
    if (at >= stringEnd && bytes[at] == '"') {
      beginString();
    } else if (isName && at < stringEnd && at >= escapeEnd && bytes[at] == '\\') {
      beginEscape();
    }
    boolean replaces = isReplaced && at < escapeEnd;
    byte next = replaces ? REPLACEMENT[REPLACEMENT.length - (escapeEnd - at)] : bytes[at];
    at++;
    return next;
  }

  private void beginString() {
    int end = at + 1;
    while (end < to && bytes[end] != '"') {
      end += bytes[end] == '\\' ? 2 : 1;
    }
    stringEnd = end + 1;
    int after = Json.afterSpace(bytes, stringEnd, to);
    isName = after < to && bytes[after] == ':';
  }

  private void beginEscape() {
    char unit = unitAt(bytes, at, to);
    boolean isPair = Character.isSurrogatePair(unit, unitAt(bytes, at + REPLACEMENT.length, to));
    isReplaced = Character.isSurrogate(unit) && !isPair;
    escapeEnd = at + (isPair ? 2 * REPLACEMENT.length : isReplaced ? REPLACEMENT.length : 2);
  }
}
