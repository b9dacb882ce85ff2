package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PackedLongMapTest {
  @Test
  void behavesLikeATreeMapWhileGrowingAndShrinking() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    PackedLongMap map = new PackedLongMap();
    TreeMap<Long, Long> model = new TreeMap<>();

    for (long step = 0; step < 12_000; step++) {
      long key = random.nextLong(-300, 300);
      if (step % 4000 < 1000 || random.nextInt(100) == 0) {
        map.put(key, step);
        model.put(key, step);
      } else if (model.remove(key) != null) {
        map.remove(key);
      }

      List<Map.Entry<Long, Long>> nearby = new ArrayList<>();
      map.forEachWithin(key - 20, key + 20, (each, value) -> nearby.add(Map.entry(each, value)));
      var expected = List.copyOf(model.subMap(key - 20, key + 20).entrySet());
      assertThat(List.of(map.size(), map.getOrDefault(-key, -1), nearby))
          .as("seed %s", seed)
          .isEqualTo(List.of(model.size(), model.getOrDefault(-key, -1L), expected));
    }
  }
}
