package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.PartitionJobs.HeldDeadLetters;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when the dead letter of a partition's only event keeps it from retention. */
class PartitionJobsTest {
  private final JobFixture queue = new JobFixture(1 << 20);

  @BeforeEach
  void rejectAJob() {
    queue.open(ScanRules.NONE);
    queue.publish(0);
    queue.ack(new Ack(AckType.REJECT, queue.take(1).delivered().getFirst().lease(), 0, 1));
  }

  @Test
  void legacyDeadLetterIsHeldOnlyIfItsStateIsAboutToBeUpgraded() {
    assertThat(isHeld(new HeldDeadLetters(false, _ -> true))).isFalse();
    assertThat(isHeld(new HeldDeadLetters(true, _ -> false))).isTrue();
  }

  @Test
  void stepOfTheWallClockDoesNotChangeWhenADeadLetterDied() {
    long upgradeMs = queue.nowMs;
    queue.apply(queue.key, new QueueCommand.Upgrade());

    queue.stepClock(3_600_000);
    queue.advance(0);

    assertThat(isHeld(new HeldDeadLetters(false, deathMs -> deathMs == upgradeMs))).isTrue();
    assertThat(isHeld(new HeldDeadLetters(true, deathMs -> deathMs != upgradeMs))).isFalse();
  }

  private boolean isHeld(HeldDeadLetters held) {
    return queue.table.partitionJobs().lowestHeldOffset(queue.key, 0, 1, held).orElseThrow() == 0;
  }
}
