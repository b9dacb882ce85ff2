package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class QueueLossLogTest {
  private static final UUID TOPIC = new UUID(1, 2);

  private final QueueTable table = new QueueTable(() -> StateLimits.UNLIMITED, () -> 10);

  @Test
  void logsOnlyLossesSinceThisNodeLeadsTheGroup() {
    table.apply(new QueueKey(TOPIC, 0, 7), Opens.of(0, false, 1), 0, 0);
    QueueLossLog log = new QueueLossLog(2000);

    trimAt(1000, 1);
    assertThat(log.takeChanges(1, table, ClockReading.of(0)))
        .as("replayed after a restart")
        .isEmpty();

    trimAt(3000, 2);
    assertThat(log.takeChanges(1, table, ClockReading.of(0)))
        .containsEntry(7L, new QueueTable.Losses(2, 0, 3000));
    assertThat(log.takeChanges(1, table, ClockReading.of(0))).as("already logged").isEmpty();

    trimAt(4000, 3);
    log.onNotLeader(1, 5000);
    assertThat(log.takeChanges(1, table, ClockReading.of(0)))
        .as("logged by another leader")
        .isEmpty();
  }

  @Test
  void queuesAreVisitedOnlyAfterANewLoss() {
    table.apply(new QueueKey(TOPIC, 0, 7), Opens.of(0, false, 1), 0, 0);
    trimAt(1000, 1);
    assertThat(new QueueLossLog(0).takeChanges(1, table, ClockReading.of(0))).containsKey(7L);

    trimAt(2000, 1);

    assertThat(new QueueLossLog(0).takeChanges(1, table, ClockReading.of(0))).isEmpty();
  }

  private void trimAt(long timeMs, long startOffset) {
    table.advanceTo(ClockReading.of(timeMs));
    table.trim(TOPIC, 0, startOffset);
  }
}
