package io.ottla.torture.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class OffsetContinuityCheckerTest {
  private static final PartitionRef PARTITION = new PartitionRef("orders", 0);

  private final Findings findings = new Findings();
  private final OffsetContinuityChecker checker = new OffsetContinuityChecker("a reader", findings);

  @Test
  void acceptsConsecutiveOffsetsAndAnyOffsetAfterReset() {
    checker.onEvent(PARTITION, 5);
    checker.onEvent(PARTITION, 6);
    checker.retainOnly(Set.of());
    checker.onEvent(PARTITION, 2);
    checker.reset();
    checker.onEvent(PARTITION, 9);

    assertThat(findings.lines()).isEmpty();
    assertThat(checker.nextOffset(PARTITION)).isEqualTo(10);
  }

  @Test
  void detectsSkippedAndRepeatedOffsets() {
    checker.seek(PARTITION, 3);
    checker.onEvent(PARTITION, 4);
    checker.onEvent(PARTITION, 4);

    assertThat(findings.counts()).containsEntry(Anomaly.POLL_SKIP_OR_REWIND, 2);
  }
}
