package io.ottla.cluster.serving.append;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LingerTest {
  private static final long MILLISECOND = 1_000_000;

  private final Linger linger = new Linger(12 * MILLISECOND);

  @Test
  void singleCallerNeverLingers() {
    for (int i = 0; i < 100; i++) {
      assertThat(linger.targetCount()).isEqualTo(1);
      linger.onProposalCompleted(1, 0, MILLISECOND);
    }
  }

  @Test
  void lingersForMajorityOfCallersUnderLoad() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(20, 44, MILLISECOND);
    }

    assertThat(linger.targetCount()).isBetween(40, 60);
  }

  @Test
  void twoOverlappingCallersDoNotLinger() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(1, 1, MILLISECOND);
    }

    assertThat(linger.targetCount()).isEqualTo(1);
  }

  @Test
  void lingersForAllInFlightRequestsOfOneProducer() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(3, 2, MILLISECOND);
    }

    assertThat(linger.targetCount()).isEqualTo(5);
  }

  @Test
  void targetDecaysWhenLoadDrops() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(256, 0, MILLISECOND);
    }

    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(1, 0, MILLISECOND);
    }

    assertThat(linger.targetCount()).isEqualTo(1);
  }

  @Test
  void timeoutIsTwiceTheCommitTimeWithinBounds() {
    assertThat(timeoutAfterCommitsOf(4 * MILLISECOND)).isEqualTo(8 * MILLISECOND);
    assertThat(timeoutAfterCommitsOf(50 * MILLISECOND)).isEqualTo(12 * MILLISECOND);
    assertThat(timeoutAfterCommitsOf(MILLISECOND)).isEqualTo(3 * MILLISECOND);
  }

  @Test
  void oneStalledProposalDoesNotRaiseTimeoutToMaximum() {
    long before = timeoutAfterCommitsOf(MILLISECOND);

    linger.onProposalCompleted(5, 0, 10_000 * MILLISECOND);

    assertThat(linger.timeoutNanos()).isLessThan(2 * before);
  }

  private long timeoutAfterCommitsOf(long commitNanos) {
    for (int i = 0; i < 100; i++) {
      linger.onProposalCompleted(5, 0, commitNanos);
    }
    return linger.timeoutNanos();
  }
}
