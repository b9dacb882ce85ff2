package io.ottla.cluster.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class IdleCacheTest {
  @Test
  void valueIsRecomputedDuringActivityAndOnceAfterIt() {
    AtomicBoolean isIdle = new AtomicBoolean();
    AtomicInteger computations = new AtomicInteger();
    IdleCache<Integer> cache = new IdleCache<>(isIdle::get, Duration.ZERO, Duration.ofDays(1));
    List<Integer> values = new ArrayList<>();

    for (boolean idle : List.of(false, false, true, true, true, false, true, true)) {
      isIdle.set(idle);
      values.add(cache.get(computations::incrementAndGet));
    }

    assertThat(values).containsExactly(1, 2, 3, 3, 3, 4, 5, 5);
  }
}
