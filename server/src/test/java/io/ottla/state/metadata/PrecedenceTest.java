package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Tests the rule for an omitted cluster under random creations and deletions of one name. */
class PrecedenceTest {
  private static final List<String> CLUSTERS = List.of("a", "b", "c", "d");

  private final Map<String, Precedence> existing = new LinkedHashMap<>();

  private List<String> served(Predicate<String> isUsable) {
    List<String> names = new ArrayList<>(existing.keySet());
    names.removeIf(name -> !isUsable.test(name) || !existing.get(name).isFirstAmong(isUsable));
    return names;
  }

  @Test
  void onlyTheFirstClusterIsServedForAsLongAsAnyHasTheName() {
    for (int seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      existing.clear();
      Optional<String> first = Optional.empty();
      for (int step = 0; step < 50; step++) {
        String cluster = CLUSTERS.get(random.nextInt(CLUSTERS.size()));
        first = existing.isEmpty() ? Optional.of(cluster) : first;
        if (existing.remove(cluster) == null) {
          existing.put(cluster, Precedence.after(existing, cluster));
        }

        assertThat(served(_ -> true))
            .as("seed %s, step %s", seed, step)
            .isEqualTo(first.filter(existing::containsKey).stream().toList());
      }
    }
  }

  @Test
  void principalIsServedByTheFirstOfItsOwnClusters() {
    for (String cluster : List.of("a", "c", "b")) {
      existing.put(cluster, Precedence.after(existing, cluster));
    }

    assertThat(served("b"::equals)).containsExactly("b");
    assertThat(served(name -> !name.equals("a"))).containsExactly("c");
  }
}
