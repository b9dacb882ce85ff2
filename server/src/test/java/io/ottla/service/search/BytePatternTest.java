package io.ottla.service.search;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the substring search against that of {@link String}. */
class BytePatternTest {
  @Test
  void agreesWithStringContains() {
    Random random = new Random(Seeds.current());
    for (int round = 0; round < 20_000; round++) {
      String pattern = randomText(random, 8);
      String text = randomText(random, 40);
      int from = random.nextInt(text.length() + 1);
      int to = random.nextInt(from, text.length() + 1);

      boolean found =
          new BytePattern(US_ASCII.encode(pattern)).occursIn(text.getBytes(US_ASCII), from, to);

      assertThat(found)
          .as("%s in %s[%d, %d)", pattern, text, from, to)
          .isEqualTo(text.substring(from, to).contains(pattern));
    }
  }

  /** A quadratic search would compare 10^13 bytes, and hang. */
  @Test
  void longRunsOfOneByteTakeLinearTime() {
    var pattern = new BytePattern(US_ASCII.encode("a".repeat(3_000_000) + "ba"));
    byte[] text = "a".repeat(10_000_000).getBytes(US_ASCII);

    assertThat(pattern.occursIn(text, 0, text.length)).isFalse();
  }

  private static String randomText(Random random, int maxLength) {
    var text = new StringBuilder();
    for (int i = random.nextInt(maxLength + 1); i > 0; i--) {
      text.append("aaabbc".charAt(random.nextInt(6)));
    }
    return text.toString();
  }
}
