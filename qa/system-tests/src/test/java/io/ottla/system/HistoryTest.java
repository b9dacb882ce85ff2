package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests that {@link History} detects the anomalies that the system tests rely on it to find. */
class HistoryTest {
  private final History history = new History();

  HistoryTest() {
    history.recordAcked("a", 0, 0);
    history.recordAcked("b", 0, 1);
    history.recordUnknown("c");
    history.recordRejected("d");
  }

  @Test
  void acceptsReadsConsistentWithWriteOutcomes() {
    assertThat(history.findViolations(singlePartition(Map.of(0L, "a", 1L, "b")))).isEmpty();
    assertThat(history.findViolations(singlePartition(Map.of(0L, "a", 1L, "b", 2L, "c"))))
        .isEmpty();
  }

  @Test
  void detectsEachKindOfAnomaly() {
    assertThat(singleViolation(Map.of(0L, "a"))).startsWith("lost write: b");
    assertThat(singleViolation(Map.of(0L, "a", 1L, "b", 2L, "c", 3L, "c")))
        .startsWith("duplicate: c");
    assertThat(singleViolation(Map.of(0L, "a", 1L, "b", 2L, "d"))).startsWith("aborted read: d");
    assertThat(singleViolation(Map.of(0L, "a", 1L, "b", 2L, "e"))).startsWith("phantom: e");
    assertThat(singleViolation(Map.of(0L, "a", 1L, "b", 3L, "c")))
        .startsWith("gap: partition 0, 3");
  }

  private String singleViolation(Map<Long, String> values) {
    var violations = history.findViolations(singlePartition(values));
    assertThat(violations).hasSize(1);
    return violations.getFirst();
  }

  private static Map<Integer, SortedMap<Long, String>> singlePartition(Map<Long, String> values) {
    return Map.of(0, new TreeMap<>(values));
  }
}
