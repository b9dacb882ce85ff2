package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.codec.RecordCodecs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ErasedOffsetsTest {
  @Test
  void countIsExactFromTheStartAndNeverTooHigh() throws IOException {
    var random = new SplittableRandom(1);
    var erased = new TreeSet<Long>();
    ErasedOffsets counts = ErasedOffsets.NONE;

    for (int step = 0; step < 200; step++) {
      long first = random.nextLong(10_000);
      int before = erased.size();
      random.longs(5, first, first + 500).forEach(erased::add);
      counts = counts.plus(first, erased.size() - before);

      long from = random.nextLong(10_000);
      assertThat(counts.countFrom(0)).isEqualTo(erased.size());
      assertThat(counts.trimmedTo(from).countFrom(from))
          .isEqualTo(counts.countFrom(from))
          .isLessThanOrEqualTo(erased.tailSet(from).size());
    }

    var codec = RecordCodecs.of(ErasedOffsets.class);
    assertThat(codec.decode(ByteBuffer.wrap(codec.encode(counts)))).isEqualTo(counts);
  }
}
