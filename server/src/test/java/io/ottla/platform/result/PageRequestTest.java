package io.ottla.platform.result;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the selection of pages. */
class PageRequestTest {
  @Test
  void itemsThatExistThroughoutAreReturnedOnceWhileOthersChange() {
    for (int seed = 0; seed < 100; seed++) {
      var random = new Random(seed);
      Set<Long> items = new HashSet<>(random.longs(100, 0, 300).boxed().toList());
      Set<Long> throughout = new HashSet<>(items);
      List<Long> returned = new ArrayList<>();
      Optional<String> key = Optional.empty();

      do {
        Page<Long> page =
            new PageRequest(1 + random.nextInt(9), key)
                .select(items.stream(), PageRequest::ascending);
        returned.addAll(page.items());
        key = page.nextKey();
        List<Long> deleted = List.of(returned.getLast(), random.nextLong(300));
        deleted.forEach(items::remove);
        deleted.forEach(throughout::remove);
        items.add(random.nextLong(300));
      } while (key.isPresent());

      assertThat(returned)
          .as("seed %s", seed)
          .isSorted()
          .doesNotHaveDuplicates()
          .containsAll(throughout);
    }
  }

  @Test
  void fullLastPageHasNoNextKey() {
    Page<Long> page = PageRequest.first(2).select(Stream.of(9L, 16L), PageRequest::descending);

    assertThat(page).isEqualTo(new Page<>(List.of(16L, 9L), Optional.empty()));
  }

  @Test
  void keysSortByEachPartInTurn() {
    assertThat(PageRequest.keyOf("a", "z")).isLessThan(PageRequest.keyOf("a-b", "a"));
  }
}
