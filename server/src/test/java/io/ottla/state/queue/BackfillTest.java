package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.DueIndex.Position;
import io.ottla.state.queue.QueueState.Eviction;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackfillTest {
  @Test
  void startsAfterTheCancelledJobsThatAnEvictionForgets() {
    var state = new QueueState(new DeliveryCursor(0, 0, Position.START), 0);
    state.cursor.excluded.add(DeliveryRange.unleased(5, 6, 0, 0));
    state.onFilterChange();

    assertThat(state.evict(Eviction.EARLIER_FILTERS, 0, 0)).isTrue();

    assertThat(state.legacy.filters.backfillFrom("key == 'a'")).isEqualTo(6);
    assertThat(state.heapBytes()).isEqualTo(state.changeBytes());
  }

  @Test
  void forgottenFilterEndsTheBackfillOfItsEvents() {
    var history = new FilterHistory(0, List.of());

    for (int change = 0; change < 9; change++) {
      history = history.afterChange("key == 'k" + change + "'", change + 1);
    }

    assertThat(history.spans()).hasSize(8);
    assertThat(history.backfillFrom("key == 'a'")).isOne();
    assertThat(history.currentFrom()).isEqualTo(9);
  }
}
