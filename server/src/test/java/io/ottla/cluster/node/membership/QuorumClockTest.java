package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.QuorumClock.PeerTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class QuorumClockTest {
  private static final long YEAR_MS = 365L * 24 * 3_600_000;
  private static final long NOW_MS = 1_800_000_000_000L;

  private static long quorumTimeMs(long localMs, Long... peerTimesMs) {
    InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(localMs));
    return new QuorumClock(
            clock,
            () -> 3,
            () -> Stream.of(peerTimesMs).map(ms -> new PeerTime(ms, ms)).toList(),
            _ -> false)
        .millis();
  }

  /** A clock that lags turns a delay into a due time that is too early. */
  @Test
  void aQuorumNeedsTheClocksOfAMajority() {
    List<PeerTime> onePeer = List.of(new PeerTime(NOW_MS, NOW_MS));

    assertThat(new QuorumClock(Instant::now, () -> 3, List::of, _ -> false).hasQuorum()).isFalse();
    assertThat(new QuorumClock(Instant::now, () -> 3, () -> onePeer, _ -> false).hasQuorum())
        .isTrue();
  }

  @Test
  void slowResponsesDoNotSetACorrectClockBack() {
    InstantSource local = InstantSource.fixed(Instant.ofEpochMilli(NOW_MS));
    List<PeerTime> peers =
        List.of(new PeerTime(NOW_MS - 300, NOW_MS + 5), new PeerTime(NOW_MS - 200, NOW_MS + 5));

    assertThat(new QuorumClock(local, () -> 3, () -> peers, _ -> false).millis()).isEqualTo(NOW_MS);
  }

  @Test
  void aDelayWaitsForNewPeerTimesAfterASuspension() {
    var localMs = new AtomicLong(NOW_MS);
    var peerMs = new AtomicLong(NOW_MS);
    var heardNanos = new AtomicLong();
    var clock =
        new QuorumClock(
            () -> Instant.ofEpochMilli(localMs.get()),
            () -> 3,
            () -> Collections.nCopies(2, new PeerTime(peerMs.get(), peerMs.get())),
            sinceNanos -> {
              boolean isExpected = heardNanos.get() - sinceNanos < 0;
              if (isExpected) {
                peerMs.set(localMs.get());
                heardNanos.set(System.nanoTime());
              }
              return isExpected;
            });
    heardNanos.set(System.nanoTime());

    localMs.addAndGet(YEAR_MS);

    assertThat(clock.millis()).isEqualTo(NOW_MS);
    assertThat(clock.confirmedMillis()).isEqualTo(NOW_MS + YEAR_MS);
  }

  @Test
  void ignoresOneWrongClockOfThree() {
    assertThat(quorumTimeMs(NOW_MS + YEAR_MS, NOW_MS, NOW_MS + 3)).isEqualTo(NOW_MS + 3);
    assertThat(quorumTimeMs(NOW_MS - YEAR_MS, NOW_MS, NOW_MS + 3)).isEqualTo(NOW_MS);
    assertThat(quorumTimeMs(NOW_MS, NOW_MS - YEAR_MS, NOW_MS + 3)).isEqualTo(NOW_MS);
  }

  @Test
  void usesEarlierOfTwoClocks() {
    assertThat(quorumTimeMs(NOW_MS + YEAR_MS, NOW_MS)).isEqualTo(NOW_MS);
    assertThat(quorumTimeMs(NOW_MS, NOW_MS + YEAR_MS)).isEqualTo(NOW_MS);
  }

  @Test
  void usesLocalClockWithoutPeers() {
    assertThat(quorumTimeMs(NOW_MS)).isEqualTo(NOW_MS);
  }
}
