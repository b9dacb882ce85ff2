package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceWindow;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the usage that HTTP producers are charged with the heap that they retain. */
@Isolated
@Tag("soak")
class ProducerMemoryTest {
  /** A field, so that the partitions stay reachable during the measurement. */
  private final List<PartitionProducers> partitions = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(ints = {5, SequenceWindow.MIN_SEQUENCES})
  void usageCoversTheHeapOfThousandProducersInHundredPartitions(int sequences) {
    UsageCounter usage = new UsageCounter(StateKind.HTTP_PRODUCER_STATE);
    long beforeBytes = usedHeapBytes();

    for (int i = 0; i < 100; i++) {
      partitions.add(new PartitionProducers(PartitionProducers.Snapshot.EMPTY, usage));
      for (int producer = 0; producer < 1_000; producer++) {
        for (int sequence = 1; sequence <= sequences; sequence++) {
          appendOne(partitions.getLast(), producer, sequence);
        }
      }
    }

    long retainedBytes = usedHeapBytes() - beforeBytes;
    System.out.println("retained " + retainedBytes + " bytes, charged " + usage.used());
    assertThat(retainedBytes).isLessThanOrEqualTo(usage.used());
  }

  private static void appendOne(PartitionProducers partition, long producer, long sequence) {
    Mark after = new Mark(0, sequence * 31);
    long nowMs = 1_800_000_000_000L + sequence * 1_000;
    var token =
        new SequenceDedupToken(
            ProducerKey.ofHttp(producer), sequence, Mark.START, after, nowMs, Owner.ANONYMOUS);
    partition.recordAppend(token, sequence * 1_000 + producer, 1, nowMs, StateLimits.UNLIMITED);
  }

  private static long usedHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
