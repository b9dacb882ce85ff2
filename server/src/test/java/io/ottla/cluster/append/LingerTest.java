package io.ottla.cluster.append;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LingerTest {
  private final Linger linger = new Linger();

  @Test
  void singleCallerNeverLingers() {
    for (int i = 0; i < 100; i++) {
      assertThat(linger.targetCount()).isEqualTo(1);
      linger.onProposalCompleted(1, 0);
    }
  }

  @Test
  void lingersForMajorityOfCallersUnderLoad() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(20, 44);
    }

    assertThat(linger.targetCount()).isBetween(40, 60);
  }

  @Test
  void twoOverlappingCallersDoNotLinger() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(1, 1);
    }

    assertThat(linger.targetCount()).isEqualTo(1);
  }

  @Test
  void lingersForAllInFlightRequestsOfOneProducer() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(3, 2);
    }

    assertThat(linger.targetCount()).isEqualTo(5);
  }

  @Test
  void targetDecaysWhenLoadDrops() {
    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(256, 0);
    }

    for (int i = 0; i < 30; i++) {
      linger.onProposalCompleted(1, 0);
    }

    assertThat(linger.targetCount()).isEqualTo(1);
  }
}
