package io.ottla.state.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.transaction.ScheduleProgress.Advance;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ScheduleProgressTest {
  private static final UUID ID = new UUID(0, 1);

  @Test
  void delayedFirstEventIsRejectedAfterTheScheduleWasDeletedAndTheReplicaRestarted() {
    var progress = new ScheduleProgress();
    long epoch = progress.epoch();
    List<Advance> first = List.of(new Advance(ID, 0, 60_000));
    assertThat(progress.canAdvance(epoch, first)).isTrue();
    progress.advance(first);
    assertThat(progress.canAdvance(epoch, first)).isFalse();

    progress.remove(List.of(ID));
    var restarted = new ScheduleProgress();
    restarted.restore(progress.snapshot());

    assertThat(restarted.ids()).isEmpty();
    assertThat(restarted.canAdvance(epoch, first)).isFalse();
  }
}
