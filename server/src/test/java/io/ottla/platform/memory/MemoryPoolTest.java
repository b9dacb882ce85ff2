package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class MemoryPoolTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void nobodyTakesMoreThanIsLeft() {
    MemoryPool share = new MemoryPool(10);
    MemoryReservation one = new MemoryReservation(share);
    MemoryReservation other = new MemoryReservation(share);

    assertThat(one.tryTake(7)).isTrue();
    assertThat(other.tryTake(4)).isFalse();
    assertThat(other.take(11, LONG)).as("more than there ever is").isFalse();
    one.close();

    assertThat(other.tryTake(10)).isTrue();
    assertThat(share.takenBytes()).isEqualTo(10);
  }

  @Test
  void whoWaitsHasOthersGiveBack() {
    AtomicInteger calls = new AtomicInteger();
    MemoryReservation[] idle = new MemoryReservation[1];
    MemoryPool share =
        new MemoryPool(
            10,
            () -> {
              calls.incrementAndGet();
              idle[0].close();
            });
    idle[0] = new MemoryReservation(share);
    assertThat(idle[0].take(8, LONG)).isTrue();
    assertThat(calls).hasValue(0);

    assertThat(new MemoryReservation(share).take(5, LONG)).isTrue();

    assertThat(calls).hasValue(1);
    assertThat(share.takenBytes()).isEqualTo(5);
  }

  @Test
  void whatIsHeldAlreadyIsNotTakenAgain() {
    MemoryPool share = new MemoryPool(10);
    MemoryReservation claim = new MemoryReservation(share);

    assertThat(claim.holdAtLeast(6, Duration.ZERO)).isTrue();
    assertThat(claim.holdAtLeast(4, Duration.ZERO)).isTrue();
    assertThat(claim.holdAtLeast(9, Duration.ZERO)).isTrue();

    assertThat(share.takenBytes()).isEqualTo(9);
    claim.giveAll();
    assertThat(share.takenBytes()).isZero();
  }

  @Test
  void whoStillWorksForARequestThatHasEndedTakesNothing() {
    MemoryPool share = new MemoryPool(10);
    MemoryReservation claim = new MemoryReservation(share);
    claim.close();

    assertThat(claim.tryTake(5)).isTrue();
    assertThat(claim.take(5, LONG)).isTrue();
    claim.give(5);

    assertThat(share.takenBytes()).isZero();
  }
}
