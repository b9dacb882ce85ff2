package io.ottla.http.json;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Tells whether bytes are exactly one JSON value in UTF-8 (RFC 8259). Follows the same rules as
 * {@link Json}'s parser, but is several times as fast. Every value that is read is checked, so this
 * scan is a good part of the cost of reading. One owner at a time.
 */
public final class JsonScan {
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final int NOT_JSON = -1;
  private static final long[] NO_LEVELS = {};

  private final byte[] bytes;
  private final int to;
  private int maxDepth;

  /** The number of open objects and arrays. */
  private int depth;

  /** A bit per open level, which is set for an object. */
  private long outerObjects;

  /** The same bits from level 64 on. Few texts have so many levels. */
  private long[] innerObjects = NO_LEVELS;

  private long highBits;
  private boolean breaksLines;
  private boolean hasBrokenName;

  public JsonScan(byte[] bytes, int to, int maxDepth) {
    this.bytes = bytes;
    this.to = to;
    this.maxDepth = maxDepth;
  }

  /** The result of a scan. */
  public enum Finding {
    /** The text is not one JSON value. */
    NOT_JSON,
    /**
     * The text is one JSON value with half a surrogate pair in a name, which parsers may refuse.
     */
    BROKEN_NAME,
    /** The text is one JSON value, without line breaks. */
    ONE_LINE,
    /** The text is one JSON value, with line breaks between its tokens. */
    LINES
  }

  /** Scans {@code bytes[from, to)}, which may have space around the value. */
  public static Finding scan(byte[] bytes, int from, int to) {
    return scan(bytes, from, to, Json.MAX_DEPTH);
  }

  /**
   * Scans {@code bytes[from, to)} with another bound for the depth. A value that is nested deeper
   * is not JSON.
   *
   * @param maxDepth at most {@link Json#MAX_DEPTH}
   */
  public static Finding scan(byte[] bytes, int from, int to, int maxDepth) {
    JsonScan scan = new JsonScan(bytes, to, maxDepth);
    if (!scan.isValue(from) || (scan.highBits != 0 && !Utf8.isValid(bytes, from, to))) {
      return Finding.NOT_JSON;
    }
    if (scan.hasBrokenName) {
      return Finding.BROKEN_NAME;
    }
    return scan.breaksLines ? Finding.LINES : Finding.ONE_LINE;
  }

  private boolean isValue(int from) {
    int end = valueEnd(space(from));
    return end != NOT_JSON && space(end) == to;
  }

  /**
   * Returns the position behind the value that begins at {@code from}, whatever follows it; -1 if
   * no value begins there. Does not check that the text is UTF-8. May be called again.
   *
   * @param deepest as {@code maxDepth} of {@link #scan(byte[], int, int, int)}
   */
  public int end(int from, int deepest) {
    maxDepth = deepest;
    depth = 0;
    return valueEnd(from);
  }

  private int valueEnd(int from) {
    int at = from;
    while (at < to) {
      int before = depth;
      byte first = bytes[at];
      at = first == '{' || first == '[' ? open(at, first == '{') : scalar(at);
      if (at == NOT_JSON) {
        return NOT_JSON;
      }
      if (depth > before) {
        continue; // goes on with its first element
      }
      at = nextValue(at);
      if (at == NOT_JSON || depth == 0) {
        return at;
      }
    }
    return NOT_JSON;
  }

  /**
   * Returns the position of an object's or array's first value; the position behind it if it is
   * empty.
   */
  private int open(int from, boolean object) {
    if (depth == maxDepth) {
      return NOT_JSON;
    }
    int at = space(from + 1);
    if (at < to && bytes[at] == (object ? '}' : ']')) {
      return at + 1;
    }
    mark(depth++, object);
    return object ? name(at) : at;
  }

  /**
   * Returns the position of the value that follows the one before {@code from}. Behind the last
   * value, returns the position after the levels that end there.
   */
  private int nextValue(int from) {
    int at = from;
    while (depth > 0) {
      at = space(at);
      if (at >= to) {
        return NOT_JSON;
      }
      boolean object = isObject(depth - 1);
      if (bytes[at] == ',') {
        at = space(at + 1);
        return object ? name(at) : at;
      }
      if (bytes[at] != (object ? '}' : ']')) {
        return NOT_JSON;
      }
      depth--;
      at++;
    }
    return at;
  }

  private void mark(int level, boolean object) {
    long bit = 1L << level;
    if (level < Long.SIZE) {
      outerObjects = object ? outerObjects | bit : outerObjects & ~bit;
      return;
    }
    if (innerObjects.length == 0) {
      innerObjects = new long[Json.MAX_DEPTH / Long.SIZE + 1];
    }
    int word = level / Long.SIZE;
    innerObjects[word] = object ? innerObjects[word] | bit : innerObjects[word] & ~bit;
  }

  private boolean isObject(int level) {
    long word = level < Long.SIZE ? outerObjects : innerObjects[level / Long.SIZE];
    return (word & (1L << level)) != 0;
  }

  /** Returns the position behind a member's name, its colon and the space around the colon. */
  private int name(int from) {
    if (from >= to || bytes[from] != '"') {
      return NOT_JSON;
    }
    int at = string(from + 1, true);
    if (at == NOT_JSON) {
      return NOT_JSON;
    }
    at = space(at);
    return at < to && bytes[at] == ':' ? space(at + 1) : NOT_JSON;
  }

  private int scalar(int at) {
    return switch (bytes[at]) {
      case '"' -> string(at + 1, false);
      case 't' -> literal(at, "true");
      case 'f' -> literal(at, "false");
      case 'n' -> literal(at, "null");
      default -> number(at);
    };
  }

  private int literal(int at, String word) {
    if (to - at < word.length()) {
      return NOT_JSON;
    }
    for (int i = 0; i < word.length(); i++) {
      if (bytes[at + i] != word.charAt(i)) {
        return NOT_JSON;
      }
    }
    return at + word.length();
  }

  private int number(int from) {
    int at = bytes[from] == '-' ? from + 1 : from;
    int whole = digits(at);
    if (whole == at || (bytes[at] == '0' && whole > at + 1)) {
      return NOT_JSON;
    }
    at = whole;
    if (at < to && bytes[at] == '.') {
      int fraction = digits(at + 1);
      if (fraction == at + 1) {
        return NOT_JSON;
      }
      at = fraction;
    }
    if (at < to && (bytes[at] | 0x20) == 'e') {
      at++;
      if (at < to && (bytes[at] == '+' || bytes[at] == '-')) {
        at++;
      }
      int exponent = digits(at);
      return exponent == at ? NOT_JSON : exponent;
    }
    return at;
  }

  private int digits(int from) {
    int at = from;
    while (at < to && bytes[at] >= '0' && bytes[at] <= '9') {
      at++;
    }
    return at;
  }

  private int space(int from) {
    int at = from;
    while (at < to && bytes[at] <= ' ' && Json.isSpace(bytes[at])) {
      breaksLines |= bytes[at] == '\n' || bytes[at] == '\r';
      at++;
    }
    return at;
  }

  /**
   * Returns the position behind the closing quote of a string whose opening quote stands before
   * {@code from}.
   *
   * @param name whether the string is a member's name, in which broken surrogate pairs are noted
   */
  private int string(int from, boolean name) {
    int at = from;
    while (at < to) {
      if (at + Long.BYTES <= to) {
        long eight = (long) LONGS.get(bytes, at);
        long stops = stops(eight);
        if (stops == 0) {
          highBits |= eight & HIGH_BITS;
          at += Long.BYTES;
          continue;
        }
        // The lowest set bit belongs to the first such byte; the bytes before it are plain.
        highBits |= eight & HIGH_BITS & (stops ^ (stops - 1));
        at += Long.numberOfTrailingZeros(stops) / Byte.SIZE;
      }
      byte b = bytes[at];
      if (b == '"') {
        return at + 1;
      }
      if (b < 0x20) {
        if (b >= 0) {
          return NOT_JSON;
        }
        highBits |= b;
      }
      at = b == '\\' ? escape(at + 1, name) : at + 1;
      if (at == NOT_JSON) {
        return NOT_JSON;
      }
    }
    return NOT_JSON;
  }

  /**
   * Returns the high bits of those of eight bytes that end a string, begin an escape or are control
   * characters. Returns 0 if there are no such bytes.
   *
   * <p>For x below 0x80, (x - n) sets the high bit if x is below n. A byte that equals n becomes 0
   * by xor. A borrow comes only from a byte that is found itself. So the lowest bit is always
   * right, while higher bits may be wrong.
   */
  private static long stops(long eight) {
    long quotes = eight ^ (ONES * '"');
    long backslashes = eight ^ (ONES * '\\');
    long suspects = (quotes - ONES) | (backslashes - ONES) | (eight - ONES * 0x20);
    return suspects & ~eight & HIGH_BITS;
  }

  private int escape(int at, boolean name) {
    if (at >= to) {
      return NOT_JSON;
    }
    return switch (bytes[at]) {
      case '"', '\\', '/', 'b', 'f', 'n', 'r', 't' -> at + 1;
      case 'u' -> {
        int unit = unit(at + 1);
        boolean surrogate =
            name && unit >= Character.MIN_SURROGATE && unit <= Character.MAX_SURROGATE;
        yield unit == NOT_JSON ? NOT_JSON : surrogate ? afterSurrogate(at + 5, unit) : at + 5;
      }
      default -> NOT_JSON;
    };
  }

  /**
   * Returns the position behind the second half of a surrogate pair whose first half is {@code
   * high}; {@code at} if there is no pair.
   */
  private int afterSurrogate(int at, int high) {
    boolean escapes = at + 1 < to && bytes[at] == '\\' && bytes[at + 1] == 'u';
    int low = escapes && high < Character.MIN_LOW_SURROGATE ? unit(at + 2) : NOT_JSON;
    boolean isPair = low >= Character.MIN_LOW_SURROGATE && low <= Character.MAX_LOW_SURROGATE;
    hasBrokenName |= !isPair;
    return isPair ? at + 6 : at;
  }

  /** Reads four hexadecimal digits. */
  private int unit(int from) {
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
