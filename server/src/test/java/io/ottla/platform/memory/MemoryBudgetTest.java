package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;

  @Test
  void totalBudgetLeavesHeadroomForEveryHeapSize() {
    for (long heapBytes = 64 * MIB; heapBytes <= 64L * 1024 * MIB; heapBytes += heapBytes / 7) {
      assertThat(MemoryBudget.ofHeap(heapBytes).totalBytes())
          .as("heap of %d bytes", heapBytes)
          .isBetween(heapBytes / 2, heapBytes * 85 / 100);
    }
  }

  @Test
  void defaultHeapSupportsDocumentedLimits() {
    MemoryBudget budget = MemoryBudget.ofHeap(512 * MIB);

    assertThat(budget.maxBrokers()).isEqualTo(9);
    assertThat(budget.connections()).isBetween(2_700, 2_750);
    assertThat(budget.partitionReplicas() / 3).isBetween(2_950, 3_000);
  }

  @Test
  void rejectsHeapTooSmallForOneCluster() {
    assertThatThrownBy(() -> MemoryBudget.ofHeap(16 * MIB))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
