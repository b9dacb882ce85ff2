package io.ottla.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RoundRobinPartitionerTest {
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private long nowMs = 1_700_000_000_000L;

  private record Line(int number, int partition, long timestampMs) {}

  @Test
  void mergingByTimestampPreservesInputOrderDespiteClockJumps() {
    RoundRobinPartitioner partitioner = new RoundRobinPartitioner(5, () -> nowMs);
    List<Line> lines = new ArrayList<>();
    Set<Integer> usedPartitions = new HashSet<>();
    for (int i = 0; i < 10_000; i++) {
      nowMs += random.nextInt(20) == 0 ? random.nextInt(7) - 2 : 0;
      partitioner.advance();
      lines.add(new Line(i, partitioner.partition(), partitioner.timestampMs()));
      usedPartitions.add(partitioner.partition());
    }

    List<Line> merged = new ArrayList<>(lines);
    merged.sort(
        Comparator.comparingLong(Line::timestampMs)
            .thenComparingInt(Line::partition)
            .thenComparingInt(Line::number));

    assertThat(merged).as("seed %d", seed).isEqualTo(lines);
    assertThat(usedPartitions).containsExactlyInAnyOrder(0, 1, 2, 3, 4);
  }

  @Test
  void usesClockForTimestamps() {
    RoundRobinPartitioner partitioner = new RoundRobinPartitioner(3, () -> nowMs);
    nowMs += 17;

    partitioner.advance();

    assertThat(partitioner.timestampMs()).isEqualTo(nowMs);
  }
}
