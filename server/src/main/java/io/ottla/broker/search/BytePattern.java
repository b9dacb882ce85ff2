package io.ottla.broker.search;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Finds bytes within other bytes. Source: R. N. Horspool, "Practical fast searching in strings",
 * 1980. Immutable.
 */
final class BytePattern {
  private final byte[] wanted;

  /** How far the pattern may move on, by the byte that stands under the pattern's last byte. */
  private final int[] steps = new int[256];

  BytePattern(ByteBuffer wanted) {
    this.wanted = new byte[wanted.remaining()];
    wanted.get(wanted.position(), this.wanted);
    Arrays.fill(steps, this.wanted.length);
    for (int i = 0; i < this.wanted.length - 1; i++) {
      steps[this.wanted[i] & 0xff] = this.wanted.length - 1 - i;
    }
  }

  /** Returns whether {@code bytes[from, to)} are exactly the wanted bytes. */
  boolean isAll(byte[] bytes, int from, int to) {
    return Arrays.equals(bytes, from, to, wanted, 0, wanted.length);
  }

  /** Returns whether {@code bytes[from, to)} contain the wanted bytes. No bytes are in any. */
  boolean isIn(byte[] bytes, int from, int to) {
    int last = wanted.length - 1;
    if (last < 0) {
      return true;
    }
    byte lastWanted = wanted[last];
    int at = from + last;
    while (at < to) {
      byte here = bytes[at];
      if (here == lastWanted && Arrays.equals(bytes, at - last, at, wanted, 0, last)) {
        return true;
      }
      at += steps[here & 0xff];
    }
    return false;
  }
}
