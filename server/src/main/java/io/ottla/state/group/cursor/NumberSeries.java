package io.ottla.state.group.cursor;

import java.util.Arrays;

/**
 * A compact code for numbers of similar size: each is stored as its distance from the median, in a
 * Rice code. Numbers spread over a range of 2<sup>n</sup> take about n + 1 bits each, and equal
 * numbers take one bit. Stateless.
 *
 * <pre>{@code
 * 6 bits w, w bits median | 6 bits k | numbers × (unary (d >>> k), lowest k bits of d)
 * d = zigzag(number - median); if d >>> k is 24 or more: 24 ones, 64 bits d
 * }</pre>
 */
final class NumberSeries {
  private static final int WIDTH_BITS = 6;
  private static final int LONGEST_UNARY = 24;

  private NumberSeries() {}

  /** Writes the numbers. There is at least one, and none is negative. */
  static void write(BitWriter out, long[] numbers) {
    long median = median(numbers);
    long[] distances = new long[numbers.length];
    for (int i = 0; i < numbers.length; i++) {
      distances[i] = zigzag(numbers[i] - median);
    }
    int width = Long.SIZE - Long.numberOfLeadingZeros(median);
    out.write(width, WIDTH_BITS);
    out.write(median, width);
    int low = lowBits(distances);
    out.write(low, WIDTH_BITS);
    for (long distance : distances) {
      long high = distance >>> low;
      if (Long.compareUnsigned(high, LONGEST_UNARY) < 0) {
        out.write(-2, (int) high + 1); // ones, then a zero
        out.write(distance, low);
      } else {
        out.write(-1, LONGEST_UNARY);
        out.write(distance, Long.SIZE);
      }
    }
  }

  /**
   * Reads {@code count} numbers.
   *
   * @throws IllegalArgumentException when a number is negative
   */
  static long[] read(BitReader in, int count) {
    long median = in.read((int) in.read(WIDTH_BITS));
    int low = (int) in.read(WIDTH_BITS);
    long[] numbers = new long[count];
    for (int i = 0; i < count; i++) {
      int high = 0;
      while (high < LONGEST_UNARY && in.read(1) == 1) {
        high++;
      }
      long distance =
          high < LONGEST_UNARY ? ((long) high << low) | in.read(low) : in.read(Long.SIZE);
      numbers[i] = median + ((distance >>> 1) ^ -(distance & 1));
      if (numbers[i] < 0) {
        throw new IllegalArgumentException("number=" + numbers[i]);
      }
    }
    return numbers;
  }

  private static long zigzag(long difference) {
    return (difference << 1) ^ (difference >> (Long.SIZE - 1));
  }

  private static long median(long[] numbers) {
    long[] sorted = numbers.clone();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }

  /** Returns the number of low bits to write unchanged: about as many as a usual distance has. */
  private static int lowBits(long[] distances) {
    int usual = Long.SIZE - Long.numberOfLeadingZeros(median(distances));
    int best = 0;
    long leastBits = Long.MAX_VALUE;
    for (int low = Math.max(0, usual - 2); low <= Math.min(usual + 2, Long.SIZE - 2); low++) {
      long bits = 0;
      for (long distance : distances) {
        long high = distance >>> low;
        bits +=
            Long.compareUnsigned(high, LONGEST_UNARY) < 0
                ? high + 1 + low
                : LONGEST_UNARY + Long.SIZE;
      }
      if (bits < leastBits) {
        leastBits = bits;
        best = low;
      }
    }
    return best;
  }
}
