package io.ottla.state.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerMemoryTest {
  private static final int REPLICAS = 3;
  private static final long DEFAULT_HEAP_BYTES = 512L << 20;

  @Test
  void defaultHeapFitsThousandProducersInHundredPartitions() {
    MemoryBudget budget = MemoryBudget.ofHeap(DEFAULT_HEAP_BYTES);
    var memory = new ProducerMemory(() -> budget.producerBytesFor(REPLICAS));
    List<PartitionProducers> partitions = new ArrayList<>();
    for (int replica = 0; replica < REPLICAS; replica++) {
      ProducerMemory.Account account = memory.openAccount();
      for (int partition = 0; partition < 100; partition++) {
        partitions.add(new PartitionProducers(account));
      }
    }

    for (PartitionProducers partition : partitions) {
      for (int producer = 0; producer < 1_000; producer++) {
        for (int sequence = 1; sequence <= 5; sequence++) {
          appendOne(partition, producer, sequence);
        }
      }
    }

    assertThat(memory.usedBytes()).isPositive();
    assertThat(memory.isFull()).isFalse();
  }

  private static void appendOne(PartitionProducers partition, long producer, long sequence) {
    Mark after = new Mark(0, sequence * 31);
    long nowMs = 1_800_000_000_000L + sequence;
    var token =
        new SequenceDedupToken(ProducerKey.ofHttp(producer), sequence, Mark.START, after, nowMs);
    partition.recordAppend(token, producer * 5 + sequence, 1, nowMs);
  }
}
