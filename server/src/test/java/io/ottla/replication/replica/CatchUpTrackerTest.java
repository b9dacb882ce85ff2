package io.ottla.replication.replica;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CatchUpTrackerTest {
  private final CatchUpTracker tracker = new CatchUpTracker();

  @Test
  void replicaIsCaughtUpOnlyWhileItHasContactWithLeader() {
    assertThat(tracker.isCaughtUp(5, 0)).isFalse();

    tracker.onLeaderContact(5, 5, 0);

    assertThat(tracker.isCaughtUp(5, SECONDS.toNanos(10))).isTrue();
    assertThat(tracker.isCaughtUp(5, SECONDS.toNanos(11))).isFalse();
  }

  @Test
  void followerThatKeepsPaceIsCaughtUpWithoutEverBeingLevel() {
    for (int second = 1; second <= 60; second++) {
      tracker.onLeaderContact(100L * second, 100L * second - 50, SECONDS.toNanos(second));
    }

    assertThat(tracker.isCaughtUp(5_950, SECONDS.toNanos(60))).isTrue();
  }

  @Test
  void followerThatFallsBehindIsNotCaughtUpDespiteContact() {
    for (int second = 1; second <= 60; second++) {
      tracker.onLeaderContact(100L * second, 50L * second, SECONDS.toNanos(second));
    }

    assertThat(tracker.isCaughtUp(3_000, SECONDS.toNanos(60))).isFalse();
  }

  @Test
  void truncatedEntriesOfFormerLeaderAreNotAwaited() {
    tracker.onLeaderContact(9, 5, 0);
    tracker.onLeaderContact(6, 5, SECONDS.toNanos(20));

    assertThat(tracker.isCaughtUp(6, SECONDS.toNanos(21))).isTrue();
  }
}
