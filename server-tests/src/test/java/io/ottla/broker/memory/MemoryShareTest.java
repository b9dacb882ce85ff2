package io.ottla.broker.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class MemoryShareTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void nobodyTakesMoreThanIsLeft() {
    MemoryShare share = new MemoryShare(10);
    MemoryClaim one = new MemoryClaim(share);
    MemoryClaim other = new MemoryClaim(share);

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
    MemoryClaim[] idle = new MemoryClaim[1];
    MemoryShare share =
        new MemoryShare(
            10,
            () -> {
              calls.incrementAndGet();
              idle[0].close();
            });
    idle[0] = new MemoryClaim(share);
    assertThat(idle[0].take(8, LONG)).isTrue();
    assertThat(calls).hasValue(0);

    assertThat(new MemoryClaim(share).take(5, LONG)).isTrue();

    assertThat(calls).hasValue(1);
    assertThat(share.takenBytes()).isEqualTo(5);
  }

  @Test
  void whatIsHeldAlreadyIsNotTakenAgain() {
    MemoryShare share = new MemoryShare(10);
    MemoryClaim claim = new MemoryClaim(share);

    assertThat(claim.holdAtLeast(6, Duration.ZERO)).isTrue();
    assertThat(claim.holdAtLeast(4, Duration.ZERO)).isTrue();
    assertThat(claim.holdAtLeast(9, Duration.ZERO)).isTrue();

    assertThat(share.takenBytes()).isEqualTo(9);
    claim.giveAll();
    assertThat(share.takenBytes()).isZero();
  }

  @Test
  void whoStillWorksForARequestThatHasEndedTakesNothing() {
    MemoryShare share = new MemoryShare(10);
    MemoryClaim claim = new MemoryClaim(share);
    claim.close();

    assertThat(claim.tryTake(5)).isTrue();
    assertThat(claim.take(5, LONG)).isTrue();
    claim.give(5);

    assertThat(share.takenBytes()).isZero();
  }
}
