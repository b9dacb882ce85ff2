package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SequenceTest {
  @Test
  void sequencesAreUniqueAndStayInTheWindowWhileTheyAreOpen() {
    var random = new Random(1);
    List<Sequence> open = new ArrayList<>();
    Set<Map<String, Object>> issued = new HashSet<>();
    Map<Object, Long> highestByProducer = new HashMap<>();

    for (int step = 0; step < 5_000; step++) {
      if (open.size() < 100 && random.nextInt(3) > 0) {
        Sequence sequence = Sequence.open("random-operations");
        open.add(sequence);
        assertThat(issued.add(sequence.fields())).isTrue();
        highestByProducer.put(producerOf(sequence), numberOf(sequence));
      } else if (!open.isEmpty()) {
        Sequence ended = open.remove(random.nextInt(open.size()));
        assertThat(highestByProducer.get(producerOf(ended)) - numberOf(ended)).isLessThan(16);
        ended.close();
      }
    }

    assertThat(highestByProducer).hasSizeLessThan(50);
  }

  @Test
  void oneStalledRequestCostsOneMoreProducer() {
    Set<Object> producers = new HashSet<>();

    try (Sequence stalled = Sequence.open("stalled-request")) {
      producers.add(producerOf(stalled));
      for (int i = 0; i < 1_000; i++) {
        try (Sequence next = Sequence.open("stalled-request")) {
          producers.add(producerOf(next));
        }
      }
    }

    assertThat(producers).hasSize(2);
  }

  private static Object producerOf(Sequence sequence) {
    return sequence.fields().get("producer_uuid");
  }

  private static long numberOf(Sequence sequence) {
    return (Long) sequence.fields().get("sequence");
  }
}
