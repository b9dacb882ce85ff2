package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.TakeMode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a webhook's sender may lease more than the maximum in flight, which is 4. */
class TakeAheadTest {
  private static final long SENDER = 1;
  private static final long OTHER_SENDER = 2;

  private final JobFixture queue = new JobFixture(100_000);
  private long leaseCount;

  @BeforeEach
  void openWithBacklog() {
    queue.open(ScanRules.NONE);
    queue.apply(queue.key, new QueueCommand.Configure(new DeliveryRules(0, 0, 4, true, false, 0)));
    for (int i = 0; i < 100; i++) {
      queue.publish(0);
    }
  }

  @Test
  void onlySenderExceedsTheMaximum() {
    beginTurn(0);

    assertThat(take(SENDER, TakeMode.NEW)).isEqualTo(4);
    assertThat(take(SENDER, TakeMode.AHEAD)).isEqualTo(10);
    assertThat(take(OTHER_SENDER, TakeMode.AHEAD)).isZero();
  }

  @Test
  void leasesOfAnEarlierLeaderCountUntilTheyExpire() {
    beginTurn(0);
    queue.take(3);

    assertThat(take(SENDER, TakeMode.AHEAD)).isOne();
    queue.advance(queue.rules.leaseMs());
    assertThat(take(SENDER, TakeMode.AHEAD)).isEqualTo(10);
  }

  @Test
  void leasesInOtherPartitionsCount() {
    beginTurn(3);

    assertThat(take(SENDER, TakeMode.AHEAD)).isOne();
  }

  @Test
  void partitionWithoutTheTurnDeliversNothing() {
    assertThat(take(SENDER, TakeMode.AHEAD)).isZero();
  }

  private void beginTurn(long inFlightElsewhere) {
    var turn = new Turn(1, queue.key, 0, 0);
    queue.apply(queue.key, new ThrottleCommand.BeginTurn(turn, 0, inFlightElsewhere));
  }

  private long take(long sender, TakeMode mode) {
    long lease = (++leaseCount << 16) | (0x100 + sender);
    return queue.ackAndTake(Takes.of(queue.rules, lease, 10, mode, List.of())).delivered().stream()
        .mapToLong(DeliveryRange::count)
        .sum();
  }
}
