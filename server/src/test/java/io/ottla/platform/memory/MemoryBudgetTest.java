package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.record.DecodedSize;
import io.ottla.storage.record.RecordBatch;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;

  @Test
  void poolsAndDecodingFitEveryHeap() {
    for (long heapBytes = 90 * MIB; heapBytes <= 64L * 1024 * MIB; heapBytes += heapBytes / 37) {
      MemoryBudget budget = MemoryBudget.ofHeap(heapBytes);

      assertThat(budget.totalBytes())
          .as("heap of %d bytes", heapBytes)
          .isBetween(heapBytes / 2, heapBytes * 85 / 100);
      assertThat(
              budget.totalBytes()
                  + MemoryBudget.decodingBytes(heapBytes)
                  + budget.parsedSchemaBytes())
          .as("heap of %d bytes", heapBytes)
          .isLessThan(heapBytes);
    }
  }

  @Test
  void largestNewBatchFitsTheMemoryForDecodingOfEveryHeap() {
    for (long heapBytes = 90 * MIB; heapBytes <= 64L * 1024 * MIB; heapBytes += heapBytes / 37) {
      int poolBytes = MemoryBudget.decodingBytes(heapBytes);

      assertThat(DecodedSize.maxNewRecordsBytes(heapBytes) + 2 * RecordBatch.MAX_BYTES)
          .isLessThanOrEqualTo(poolBytes);
    }
  }

  @Test
  void defaultHeapSupportsDocumentedLimits() {
    MemoryBudget budget = MemoryBudget.ofHeap(512 * MIB);

    assertThat(budget.maxBrokers()).isEqualTo(9);
    assertThat(budget.connections()).isBetween(2_700, 2_750);
    assertThat(budget.partitionReplicas() / 3).isBetween(2_200, 2_250);
  }

  @Test
  void rejectsHeapTooSmallForOneCluster() {
    assertThatThrownBy(() -> MemoryBudget.ofHeap(64 * MIB))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
