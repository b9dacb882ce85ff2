package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.PlacementReport.Unused;
import io.ottla.cluster.node.membership.PlacementReport.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PlacementLoggerTest {
  private final List<String> lines = new ArrayList<>();
  private final PlacementLogger logger = new PlacementLogger(lines::add);

  @Test
  void logsLastingEntriesOnceEvenIfTheirDetailChanges() {
    for (int second = 0; second < 20; second++) {
      logger.update(report("free " + second + " MiB"), TimeUnit.SECONDS.toNanos(second));
    }

    assertThat(lines)
        .containsExactly(
            "broker cannot be moved: cluster=main broker=2 node=3 reason=no_disk_space"
                + " detail=free 5 MiB",
            "node is unused: node=4 detail=too few brokers; to use the node, run `split`");
  }

  @Test
  void doesNotLogShortWaits() {
    for (int second = 0; second < 20; second++) {
      logger.update(
          second % 4 == 0 ? PlacementReport.EMPTY : report(""), TimeUnit.SECONDS.toNanos(second));
    }

    assertThat(lines).isEmpty();
  }

  private static PlacementReport report(String detail) {
    return new PlacementReport(
        List.of(
            new Waiting(3, Optional.of("main"), Optional.of(2), "no_disk_space", detail),
            new Waiting(3, Optional.of("main"), Optional.of(5), "queued", "")),
        List.of(new Unused(4, "too few brokers", Optional.of("split"))));
  }
}
