package io.ottla.service.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.security.authorization.Owner;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProducerSequenceTest {
  private static final Owner OTHER = new Owner("token:other");

  @Test
  void ownersWithTheSameUuidHaveSeparateState() {
    var sequence = ProducerSequence.unregistered(new UUID(1, 2), 0);

    assertThat(sequence.keyFor(OTHER)).isNotEqualTo(sequence.keyFor(Owner.ANONYMOUS));
    assertThat(sequence.keyFor(OTHER).isRegistered()).isFalse();
  }

  @Test
  void registeredProducerHasTheSameStateForEveryCaller() {
    var sequence = new ProducerSequence(7, 0);

    assertThat(sequence.keyFor(OTHER)).isEqualTo(sequence.keyFor(Owner.ANONYMOUS));
  }

  @Test
  void keylessEventsOfProducersThatPublishOnceUseAllPartitions() {
    var event = new Event(null, null, null, List.of(), 1);
    var partitioner = new Partitioner();

    IntStream partitions =
        IntStream.range(0, 100)
            .mapToObj(producer -> ProducerSequence.unregistered(new UUID(0, producer), 0))
            .mapToInt(
                first -> partitioner.partition(new UUID(0, 0), 4, event, Optional.of(first), 0));

    assertThat(partitions).containsOnly(0, 1, 2, 3);
  }
}
