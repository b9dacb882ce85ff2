package io.ottla.system.queue;

import static io.ottla.system.queue.Sighting.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SightingTest {
  @Test
  void eachKindOfBreachIsFound() {
    Sighting last = new Sighting(0, 2, 50, 60, 60, 70);

    assertThat(breaches(last, new Sighting(0, 1, 10, 20, 55, NEVER))).isEmpty();
    assertThat(breaches(last, new Sighting(0, 1, 10, 20, 65, NEVER)))
        .startsWith("given while leased");
    assertThat(breaches(last, new Sighting(0, 1, 10, 20, 20, 40)))
        .startsWith("given after its accept");
    assertThat(breaches(last, new Sighting(0, 2, 10, 20, 20, NEVER))).startsWith("given twice");
    assertThat(breaches(new Sighting(0, 1, 10, 20, 20, NEVER))).startsWith("forgotten");
  }

  private static String breaches(Sighting... history) {
    return String.join("", Sighting.breaches(List.of(history), 1));
  }
}
