package io.ottla.cluster.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.TestEntries;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetadataEntryCacheTest {
  @ParameterizedTest
  @CsvSource({"10, 300, 256", "300000, 5, 3", "1048576, 2, 1", "1048577, 2, 0"})
  void keepsTheLatestEntriesThatFitAndCountsEachOnce(int sizeBytes, int count, int expected) {
    var cache = new MetadataEntryCache();

    for (int index = 0; index < count; index++) {
      var entry = TestEntries.of(index + 1L, 1, 0, ByteBuffer.allocate(sizeBytes));
      cache.put(index, entry);
      cache.put(index, entry);
    }

    assertThat(IntStream.range(0, count).filter(index -> cache.after(index) != null).toArray())
        .isEqualTo(IntStream.range(count - expected, count).toArray());
  }
}
