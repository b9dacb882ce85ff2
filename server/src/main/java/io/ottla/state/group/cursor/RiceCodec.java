package io.ottla.state.group.cursor;

import java.util.Arrays;

/**
 * Compresses numbers of similar magnitude by Rice-coding their deltas from the median. Numbers
 * within a range of 2<sup>n</sup> take about n + 1 bits each, and identical numbers take one bit
 * each. Stateless.
 *
 * <pre>{@code
 * 6 bits w, w bits median | 6 bits k | numbers × (unary (d >>> k), lowest k bits of d)
 * d = zigzag(number - median); if d >>> k is 24 or more: 24 ones, 64 bits d
 * }</pre>
 */
final class RiceCodec {
  private static final int WIDTH_BITS = 6;
  private static final int MAX_UNARY_BITS = 24;

  private RiceCodec() {}

  /** Writes a non-empty array of non-negative numbers. */
  static void write(BitWriter out, long[] numbers) {
    long median = median(numbers);
    long[] deltas = new long[numbers.length];
    for (int i = 0; i < numbers.length; i++) {
      deltas[i] = zigzag(numbers[i] - median);
    }
    int width = Long.SIZE - Long.numberOfLeadingZeros(median);
    out.write(width, WIDTH_BITS);
    out.write(median, width);
    int remainderBits = chooseRemainderBits(deltas);
    out.write(remainderBits, WIDTH_BITS);
    for (long delta : deltas) {
      long quotient = delta >>> remainderBits;
      if (Long.compareUnsigned(quotient, MAX_UNARY_BITS) < 0) {
        out.write(-2, (int) quotient + 1); // unary: ones terminated by a zero
        out.write(delta, remainderBits);
      } else {
        out.write(-1, MAX_UNARY_BITS);
        out.write(delta, Long.SIZE);
      }
    }
  }

  /**
   * Reads {@code count} numbers.
   *
   * @throws IllegalArgumentException if a decoded number is negative
   */
  static long[] read(BitReader in, int count) {
    long median = in.read((int) in.read(WIDTH_BITS));
    int remainderBits = (int) in.read(WIDTH_BITS);
    long[] numbers = new long[count];
    for (int i = 0; i < count; i++) {
      int quotient = 0;
      while (quotient < MAX_UNARY_BITS && in.read(1) == 1) {
        quotient++;
      }
      long delta =
          quotient < MAX_UNARY_BITS
              ? ((long) quotient << remainderBits) | in.read(remainderBits)
              : in.read(Long.SIZE);
      numbers[i] = median + ((delta >>> 1) ^ -(delta & 1));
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

  /**
   * Chooses the Rice parameter k that gives the smallest output, among values near the bit width of
   * the median delta.
   */
  private static int chooseRemainderBits(long[] deltas) {
    int medianWidth = Long.SIZE - Long.numberOfLeadingZeros(median(deltas));
    int best = 0;
    long minTotalBits = Long.MAX_VALUE;
    for (int remainderBits = Math.max(0, medianWidth - 2);
        remainderBits <= Math.min(medianWidth + 2, Long.SIZE - 2);
        remainderBits++) {
      long totalBits = 0;
      for (long delta : deltas) {
        long quotient = delta >>> remainderBits;
        totalBits +=
            Long.compareUnsigned(quotient, MAX_UNARY_BITS) < 0
                ? quotient + 1 + remainderBits
                : MAX_UNARY_BITS + Long.SIZE;
      }
      if (totalBits < minTotalBits) {
        minTotalBits = totalBits;
        best = remainderBits;
      }
    }
    return best;
  }
}
