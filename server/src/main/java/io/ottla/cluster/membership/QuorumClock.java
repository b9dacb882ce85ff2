package io.ottla.cluster.membership;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A clock that reads the median of the nodes' wall clocks, so that one wrong clock cannot expire
 * data early. With an even number of clocks, it uses the lower median. Thread-safe.
 */
final class QuorumClock implements InstantSource {
  private final InstantSource localClock;
  private final Supplier<List<Long>> peerClocksMs;

  /**
   * Creates a clock.
   *
   * @param peerClocksMs supplies the current time of each peer, in milliseconds since the epoch
   */
  QuorumClock(InstantSource localClock, Supplier<List<Long>> peerClocksMs) {
    this.localClock = localClock;
    this.peerClocksMs = peerClocksMs;
  }

  @Override
  public long millis() {
    List<Long> times = new ArrayList<>(peerClocksMs.get());
    times.add(localClock.millis());
    times.sort(null);
    return times.get((times.size() - 1) / 2);
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }
}
