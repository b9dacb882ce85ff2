package io.ottla.cluster.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.BrokerEndpoint;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class ListedNodesTest {
  private static final long GRACE = ListedNodes.GRACE.toNanos();
  private static final BrokerEndpoint UP =
      new BrokerEndpoint(2, true, "b", OptionalInt.of(9092), List.of());
  private static final BrokerEndpoint DOWN = BrokerEndpoint.unreachable(2);

  private final ListedNodes nodes = new ListedNodes();

  @Test
  void unreachableNodeIsListedUntilTheGracePeriodOfEachOutageEnds() {
    for (long lostNanos : List.of(10 * GRACE, 20 * GRACE)) {
      assertThat(list(UP, lostNanos - 5 * GRACE)).containsExactly(UP);

      assertThat(list(DOWN, lostNanos)).containsExactly(UP);
      assertThat(list(DOWN, lostNanos + GRACE - 1)).containsExactly(UP);
      assertThat(list(DOWN, lostNanos + GRACE)).isEmpty();
    }
  }

  @Test
  void nodeWithoutAMajorityOmitsOnlyRemovedAndUnknownNodes() {
    assertThat(list(UP, 0)).containsExactly(UP);
    assertThat(list(DOWN, 0)).containsExactly(UP);

    assertThat(nodes.update(List.of(DOWN), false, GRACE)).containsExactly(UP);
    assertThat(nodes.update(List.of(BrokerEndpoint.unreachable(3)), false, GRACE)).isEmpty();
  }

  private List<BrokerEndpoint> list(BrokerEndpoint endpoint, long nowNanos) {
    return nodes.update(List.of(endpoint), /* reachesMajority= */ true, nowNanos);
  }
}
