package io.ottla.platform.json;

import static io.ottla.platform.json.Ascii.HIGH_BITS;
import static io.ottla.platform.json.Ascii.LONGS;
import static io.ottla.platform.json.Ascii.ONES;

/**
 * Validates that bytes are exactly one JSON value in UTF-8 (RFC 8259). Applies the same rules as
 * Jackson's parsers, but is several times faster. Every value returned to a client is validated, so
 * this scan is a significant part of the cost of a read. Not thread-safe.
 */
public final class JsonScanner {
  /** The maximum nesting depth of any JSON that the server accepts or returns. */
  public static final int MAX_DEPTH = 500;

  private static final int NOT_JSON = -1;
  private static final long[] NO_LEVELS = {};

  private final byte[] bytes;
  private final int to;
  private int maxDepth;

  /** The number of open objects and arrays. */
  private int depth;

  /** One bit for each of the first 64 nesting levels: set for an object, clear for an array. */
  private long objectBits;

  /** The same bits for levels 64 and deeper. Allocated on demand, as such depths are rare. */
  private long[] deepObjectBits = NO_LEVELS;

  private long highBits;
  private boolean hasLineBreak;
  private boolean hasUnpairedSurrogate;

  public JsonScanner(byte[] bytes, int to, int maxDepth) {
    this.bytes = bytes;
    this.to = to;
    this.maxDepth = maxDepth;
  }

  /** The result of a scan. */
  public enum ScanResult {
    /** The input is not a single valid JSON value. */
    NOT_JSON,
    /** Valid JSON with an unpaired surrogate in a field name, which some parsers reject. */
    UNPAIRED_SURROGATE,
    /** Valid JSON without line breaks. */
    ONE_LINE,
    /** Valid JSON with line breaks between tokens. */
    MULTI_LINE
  }

  /** Scans {@code bytes[from, to)}. Whitespace around the value is allowed. */
  public static ScanResult scan(byte[] bytes, int from, int to) {
    return scan(bytes, from, to, MAX_DEPTH);
  }

  /**
   * Scans {@code bytes[from, to)} with a custom depth limit. A more deeply nested value is reported
   * as invalid.
   *
   * @param maxDepth at most {@link #MAX_DEPTH}
   */
  public static ScanResult scan(byte[] bytes, int from, int to, int maxDepth) {
    JsonScanner scanner = new JsonScanner(bytes, to, maxDepth);
    if (!scanner.isSingleValue(from) || (scanner.highBits != 0 && !Utf8.isValid(bytes, from, to))) {
      return ScanResult.NOT_JSON;
    }
    if (scanner.hasUnpairedSurrogate) {
      return ScanResult.UNPAIRED_SURROGATE;
    }
    return scanner.hasLineBreak ? ScanResult.MULTI_LINE : ScanResult.ONE_LINE;
  }

  private boolean isSingleValue(int from) {
    int end = skipValue(skipWhitespace(from));
    return end != NOT_JSON && skipWhitespace(end) == to;
  }

  /**
   * Finds the end of the value that starts at {@code from}, ignoring anything after it. Does not
   * validate UTF-8. May be called repeatedly.
   *
   * @param depthLimit the maximum nesting depth, at most {@link #MAX_DEPTH}
   * @return the position after the value, or -1 if no valid value starts there
   */
  public int findValueEnd(int from, int depthLimit) {
    maxDepth = depthLimit;
    depth = 0;
    return skipValue(from);
  }

  private int skipValue(int from) {
    int pos = from;
    while (pos < to) {
      int previousDepth = depth;
      byte first = bytes[pos];
      pos = first == '{' || first == '[' ? enterContainer(pos, first == '{') : skipScalar(pos);
      if (pos == NOT_JSON) {
        return NOT_JSON;
      }
      if (depth > previousDepth) {
        continue; // scan the container's first element
      }
      pos = nextValue(pos);
      if (pos == NOT_JSON || depth == 0) {
        return pos;
      }
    }
    return NOT_JSON;
  }

  /**
   * Enters an object or array and returns the position of its first value. If it is empty, returns
   * the position after it.
   */
  private int enterContainer(int from, boolean isObject) {
    if (depth == maxDepth) {
      return NOT_JSON;
    }
    int pos = skipWhitespace(from + 1);
    if (pos < to && bytes[pos] == (isObject ? '}' : ']')) {
      return pos + 1;
    }
    setContainerType(depth++, isObject);
    return isObject ? skipName(pos) : pos;
  }

  /**
   * Advances from the end of one value to the start of the next, closing any containers that end in
   * between. After the last value, returns the position past the outermost closing bracket.
   */
  private int nextValue(int from) {
    int pos = from;
    while (depth > 0) {
      pos = skipWhitespace(pos);
      if (pos >= to) {
        return NOT_JSON;
      }
      boolean isObject = isObject(depth - 1);
      if (bytes[pos] == ',') {
        pos = skipWhitespace(pos + 1);
        return isObject ? skipName(pos) : pos;
      }
      if (bytes[pos] != (isObject ? '}' : ']')) {
        return NOT_JSON;
      }
      depth--;
      pos++;
    }
    return pos;
  }

  private void setContainerType(int level, boolean isObject) {
    long bit = 1L << level;
    if (level < Long.SIZE) {
      objectBits = isObject ? objectBits | bit : objectBits & ~bit;
      return;
    }
    if (deepObjectBits.length == 0) {
      deepObjectBits = new long[MAX_DEPTH / Long.SIZE + 1];
    }
    int index = level / Long.SIZE;
    deepObjectBits[index] = isObject ? deepObjectBits[index] | bit : deepObjectBits[index] & ~bit;
  }

  private boolean isObject(int level) {
    long bits = level < Long.SIZE ? objectBits : deepObjectBits[level / Long.SIZE];
    return (bits & (1L << level)) != 0;
  }

  /**
   * Skips a field name, its colon and the surrounding whitespace, and returns the value's position.
   */
  private int skipName(int from) {
    if (from >= to || bytes[from] != '"') {
      return NOT_JSON;
    }
    int pos = skipString(from + 1, true);
    if (pos == NOT_JSON) {
      return NOT_JSON;
    }
    pos = skipWhitespace(pos);
    return pos < to && bytes[pos] == ':' ? skipWhitespace(pos + 1) : NOT_JSON;
  }

  private int skipScalar(int pos) {
    return switch (bytes[pos]) {
      case '"' -> skipString(pos + 1, false);
      case 't' -> skipLiteral(pos, "true");
      case 'f' -> skipLiteral(pos, "false");
      case 'n' -> skipLiteral(pos, "null");
      default -> skipNumber(pos);
    };
  }

  private int skipLiteral(int pos, String literal) {
    if (to - pos < literal.length()) {
      return NOT_JSON;
    }
    for (int i = 0; i < literal.length(); i++) {
      if (bytes[pos + i] != literal.charAt(i)) {
        return NOT_JSON;
      }
    }
    return pos + literal.length();
  }

  private int skipNumber(int from) {
    int pos = bytes[from] == '-' ? from + 1 : from;
    int integerEnd = skipDigits(pos);
    if (integerEnd == pos || (bytes[pos] == '0' && integerEnd > pos + 1)) {
      return NOT_JSON;
    }
    pos = integerEnd;
    if (pos < to && bytes[pos] == '.') {
      int fractionEnd = skipDigits(pos + 1);
      if (fractionEnd == pos + 1) {
        return NOT_JSON;
      }
      pos = fractionEnd;
    }
    if (pos < to && (bytes[pos] | 0x20) == 'e') {
      pos++;
      if (pos < to && (bytes[pos] == '+' || bytes[pos] == '-')) {
        pos++;
      }
      int exponentEnd = skipDigits(pos);
      return exponentEnd == pos ? NOT_JSON : exponentEnd;
    }
    return pos;
  }

  private int skipDigits(int from) {
    int pos = from;
    while (pos < to && bytes[pos] >= '0' && bytes[pos] <= '9') {
      pos++;
    }
    return pos;
  }

  private int skipWhitespace(int from) {
    int pos = from;
    while (pos < to && bytes[pos] <= ' ' && Ascii.isWhitespace(bytes[pos])) {
      hasLineBreak |= bytes[pos] == '\n' || bytes[pos] == '\r';
      pos++;
    }
    return pos;
  }

  /**
   * Returns the position after a string's closing quote.
   *
   * @param from the position after the opening quote
   * @param isName whether the string is a field name, which is checked for unpaired surrogates
   */
  private int skipString(int from, boolean isName) {
    int pos = from;
    while (pos < to) {
      if (pos + Long.BYTES <= to) {
        long block = (long) LONGS.get(bytes, pos);
        long mask = specialByteMask(block);
        if (mask == 0) {
          highBits |= block & HIGH_BITS;
          pos += Long.BYTES;
          continue;
        }
        // The lowest set bit marks the first special byte; the bytes before it can be skipped.
        highBits |= block & HIGH_BITS & (mask ^ (mask - 1));
        pos += Long.numberOfTrailingZeros(mask) / Byte.SIZE;
      }
      byte b = bytes[pos];
      if (b == '"') {
        return pos + 1;
      }
      if (b < 0x20) {
        if (b >= 0) {
          return NOT_JSON;
        }
        highBits |= b;
      }
      pos = b == '\\' ? skipEscape(pos + 1, isName) : pos + 1;
      if (pos == NOT_JSON) {
        return NOT_JSON;
      }
    }
    return NOT_JSON;
  }

  /**
   * Tests eight bytes at once (SWAR). Returns a mask with the high bit set in each byte that is a
   * quote, a backslash or a control character, or 0 if there is none.
   *
   * <p>For {@code x < 0x80}, {@code x - n} has its high bit set if {@code x < n}. Equality is
   * tested by first turning the matching byte into 0 with XOR. Only a matching byte causes a
   * borrow, so the lowest set bit is always correct, while higher bits may be false positives.
   */
  private static long specialByteMask(long block) {
    long quotes = block ^ (ONES * '"');
    long backslashes = block ^ (ONES * '\\');
    long candidates = (quotes - ONES) | (backslashes - ONES) | (block - ONES * 0x20);
    return candidates & ~block & HIGH_BITS;
  }

  private int skipEscape(int pos, boolean isName) {
    if (pos >= to) {
      return NOT_JSON;
    }
    return switch (bytes[pos]) {
      case '"', '\\', '/', 'b', 'f', 'n', 'r', 't' -> pos + 1;
      case 'u' -> {
        int unit = parseCodeUnit(pos + 1);
        boolean surrogate =
            isName && unit >= Character.MIN_SURROGATE && unit <= Character.MAX_SURROGATE;
        yield unit == NOT_JSON ? NOT_JSON : surrogate ? skipLowSurrogate(pos + 5, unit) : pos + 5;
      }
      default -> NOT_JSON;
    };
  }

  /**
   * Returns the position after the escaped low surrogate that pairs with {@code high}. If there is
   * none, flags the unpaired surrogate and returns {@code pos}.
   */
  private int skipLowSurrogate(int pos, int high) {
    boolean isUnicodeEscape = pos + 1 < to && bytes[pos] == '\\' && bytes[pos + 1] == 'u';
    int low =
        isUnicodeEscape && high < Character.MIN_LOW_SURROGATE ? parseCodeUnit(pos + 2) : NOT_JSON;
    boolean isPair = low >= Character.MIN_LOW_SURROGATE && low <= Character.MAX_LOW_SURROGATE;
    hasUnpairedSurrogate |= !isPair;
    return isPair ? pos + 6 : pos;
  }

  /** Parses four hexadecimal digits. Returns {@link #NOT_JSON} if they are invalid. */
  private int parseCodeUnit(int from) {
    int unit = 0;
    for (int i = from; i < from + 4; i++) {
      int digit = i < to ? Character.digit(bytes[i], 16) : NOT_JSON;
      if (digit < 0) {
        return NOT_JSON;
      }
      unit = unit << 4 | digit;
    }
    return unit;
  }
}
