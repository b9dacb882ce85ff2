package io.ottla.cluster.membership;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The time that most nodes agree on, so that one wrong clock cannot make data seem old. It is the
 * median of the nodes' wall clocks. Between two clocks, the earlier one counts. Thread-safe.
 */
final class QuorumClock implements InstantSource {
  private final InstantSource own;
  private final Supplier<List<Long>> others;

  /**
   * Creates a clock.
   *
   * @param others returns the times of the other nodes' clocks now, in milliseconds since 1970
   */
  QuorumClock(InstantSource own, Supplier<List<Long>> others) {
    this.own = own;
    this.others = others;
  }

  @Override
  public long millis() {
    List<Long> times = new ArrayList<>(others.get());
    times.add(own.millis());
    times.sort(null);
    return times.get((times.size() - 1) / 2);
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }
}
