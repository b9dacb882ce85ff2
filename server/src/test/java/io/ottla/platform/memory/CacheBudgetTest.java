package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CacheBudgetTest {
  @Test
  void cachesThatCannotBeClearedFitIntoTheHeadroomOfEveryHeap() {
    for (long heapBytes = 128L << 20; heapBytes <= 256L << 30; heapBytes *= 2) {
      long totalBytes = 0;
      for (CacheBudget cache : CacheBudget.values()) {
        totalBytes += cache.isSoft() ? 0 : cache.bytesFor(heapBytes);
      }

      assertThat(totalBytes).isLessThan(heapBytes / 100 * (100 - MemoryBudget.MAX_HEAP_PERCENT));
    }
  }

  @Test
  void everyCacheDoublesWithTheHeap() {
    for (CacheBudget cache : CacheBudget.values()) {
      assertThat(cache.bytesFor(1L << 30)).isEqualTo(2 * cache.bytesFor(512L << 20));
    }
  }
}
