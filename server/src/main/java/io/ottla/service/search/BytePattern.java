package io.ottla.service.search;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Substring search on bytes, in time linear in the input. Immutable.
 *
 * <p>Horspool's shift table skips the positions at which the last byte cannot match (R. N.
 * Horspool, "Practical fast searching in strings", 1980). That algorithm alone is quadratic, so the
 * remaining positions are compared as in Knuth, Morris and Pratt, "Fast pattern matching in
 * strings" (1977), which never goes back in the input.
 */
final class BytePattern {
  private final byte[] pattern;

  /** The shift for each input byte that is aligned with the pattern's last byte. */
  private final int[] shifts = new int[256];

  /**
   * For each {@code i}, the length of the longest proper prefix that ends {@code pattern[0, i]}.
   */
  private final int[] borders;

  BytePattern(ByteBuffer bytes) {
    this.pattern = new byte[bytes.remaining()];
    bytes.get(bytes.position(), pattern);
    this.borders = new int[pattern.length];
    Arrays.fill(shifts, pattern.length);
    for (int i = 1; i < pattern.length; i++) {
      shifts[pattern[i - 1] & 0xff] = pattern.length - i;
      borders[i] = advance(borders[i - 1], pattern[i]);
    }
  }

  /** Returns whether {@code bytes[from, to)} equals the pattern. */
  boolean matchesExactly(byte[] bytes, int from, int to) {
    return Arrays.equals(bytes, from, to, pattern, 0, pattern.length);
  }

  /** Returns whether {@code bytes[from, to)} contains the pattern. An empty one always matches. */
  boolean occursIn(byte[] bytes, int from, int to) {
    int last = pattern.length - 1;
    if (last < 0) {
      return true;
    }
    byte lastByte = pattern[last];
    int position = from;
    while (position + last < to) {
      byte aligned = bytes[position + last];
      if (aligned != lastByte || bytes[position] != pattern[0]) {
        position += shifts[aligned & 0xff];
        continue;
      }
      int matched = 0;
      do {
        matched = advance(matched, bytes[position++]);
      } while (matched > 0 && matched <= last && position < to);
      if (matched > last) {
        return true;
      }
    }
    return false;
  }

  /** Returns how many bytes of the pattern match after one more byte of input. */
  private int advance(int matched, byte next) {
    int length = matched;
    while (length > 0 && pattern[length] != next) {
      length = borders[length - 1];
    }
    return pattern[length] == next ? length + 1 : 0;
  }
}
