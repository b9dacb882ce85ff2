package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PackedRangeSetTest {
  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);

  @Test
  void agreesWithMapOfOffsetsAcrossPagesAndRestores() throws IOException {
    PackedRangeSet set = new PackedRangeSet();
    TreeMap<Long, DeliveryRange> model = new TreeMap<>();
    for (int step = 1; step <= 3000; step++) {
      long first = random.nextInt(3000);
      long end = first + 1 + random.nextInt(step % 20 == 0 ? 1000 : 5);
      if (random.nextBoolean()) {
        assertThat(set.remove(first, end))
            .as("seed %d", seed)
            .isEqualTo(model.subMap(first, end).size());
        model.subMap(first, end).clear();
      } else {
        set.addAll(fillGaps(model, first, end));
      }
      if (step % 100 == 0) {
        compare(set, model);
        byte[] checkpoint = BinaryWriter.encode(set::writeTo);
        long heapBytes = set.heapBytes();
        set = new PackedRangeSet();
        set.readFrom(ByteBuffer.wrap(checkpoint));
        assertThat(set.heapBytes()).as("seed %d", seed).isEqualTo(heapBytes);
      }
    }
  }

  private List<DeliveryRange> fillGaps(Map<Long, DeliveryRange> model, long first, long end) {
    List<DeliveryRange> added = new ArrayList<>();
    for (long offset = first; offset < end; offset++) {
      String reason = random.nextInt(9) == 0 ? "café" : "";
      var event =
          new DeliveryRange(offset, offset + 1, random.nextInt(2), random.nextInt(2), 0, reason);
      if (model.putIfAbsent(offset, event) == null) {
        added.add(event);
      }
    }
    return added;
  }

  private void compare(PackedRangeSet set, Map<Long, DeliveryRange> model) {
    List<DeliveryRange> events = new ArrayList<>();
    for (DeliveryRange range : set.within(0, QueueState.NEVER, Integer.MAX_VALUE)) {
      for (long offset = range.first(); offset < range.end(); offset++) {
        events.add(range.slice(offset, offset + 1));
      }
    }
    assertThat(events).as("seed %d", seed).isEqualTo(List.copyOf(model.values()));
    assertThat(Optional.ofNullable(set.firstDue()).map(DeliveryRange::first))
        .as("seed %d", seed)
        .isEqualTo(events.stream().min(DeliveryRange.BY_DUE).map(DeliveryRange::first));
  }
}
