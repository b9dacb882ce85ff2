package io.ottla.service.queue;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class JobIdIndexTest {
  @Test
  void indexWeighsLittleMoreThanItsEntriesJustAboveAPowerOfTwo() {
    var index = new JobIdIndex.PartitionIndex(0);
    int jobs = (1 << 16) + 1;
    byte[] id = {1};

    for (int offset = 0; offset < jobs; offset++) {
      index.add(offset, id);
    }

    assertThat(index.endOffset()).isEqualTo(jobs);
    assertThat(index.heapBytes()).isLessThan(14 * jobs);
  }
}
