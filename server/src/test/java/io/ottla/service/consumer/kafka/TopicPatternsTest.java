package io.ottla.service.consumer.kafka;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TopicPatternsTest {
  @Test
  void acceptsTypicalPatterns() {
    String uuidPattern = "job-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";

    assertThat(matches(uuidPattern, "job-cf092abb-8db2-408b-b857-3137efb4e2f2")).isTrue();
    assertThat(matches("(^orders.*)|(^log-\\d{4}-\\d{2}-\\d{2})", "log-2026-01-31")).isTrue();
    assertThat(matches("(?i)ORDERS\\..{1,200}", "orders.eu")).isTrue();
  }

  @Test
  void largestAllowedPatternsDoNotOverflowStack() {
    assertThat(matches("(".repeat(999) + "a" + ")".repeat(999), "a")).isTrue();
    assertThat(matches("a?".repeat(1_000), "a".repeat(249))).isTrue();
    assertThat(matches("a{0,990}b{0,990}", "ab")).isTrue();
  }

  @Test
  void rejectsPatternsThatWouldExhaustMemoryOrCpu() {
    for (String pattern :
        List.of(
            "(((a{1000}){1000}){1000}){1000}",
            "(((a{1,1000}){1000,}){0,1000}){1000}",
            "a{500}\\Q\\E{500}\\Q\\E{500}",
            "a{1000}".repeat(3),
            "a".repeat(2_001),
            "(?i)\\x{1c80}",
            "(?i)" + (char) 0x1c80,
            "(a)\\1")) {
      assertThat(errorOf(() -> TopicPatterns.compile(pattern)).isInField(TopicPatterns.FIELD))
          .isTrue();
    }
  }

  private static boolean matches(String pattern, String name) {
    return TopicPatterns.compile(pattern).matches(name);
  }
}
