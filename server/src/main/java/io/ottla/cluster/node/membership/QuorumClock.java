package io.ottla.cluster.node.membership;

import io.ottla.platform.time.ClockReading;
import io.ottla.platform.time.GuardedClock.TimeSource;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * A clock that reads the median of the nodes' wall clocks, so that one wrong clock neither moves a
 * job nor expires data. With an even number of clocks, it uses the lower median. Thread-safe.
 *
 * <p>A peer's time is known only to within a round trip, so the value closest to the local clock is
 * used. After a step of the local clock, a publish waits for the next heartbeats, because the node
 * may have been suspended. A node whose clock is more than ten seconds from the median is reported
 * ({@code WrongClocks}).
 */
final class QuorumClock implements TimeSource {
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final TimeSource localClock;
  private final IntSupplier nodeCount;
  private final Supplier<List<PeerTime>> peerTimes;
  private final LongPredicate expectsPeerTimesSince;

  /** Guards {@code lastReading} and {@code lastStepNanos}. */
  private final Object lock = new Object();

  private ClockReading lastReading;
  private long lastStepNanos = System.nanoTime();

  /**
   * Bounds on a peer's current time, in milliseconds since the epoch. They are one round trip
   * apart, because the peer may have read its clock at any point of it (Cristian, "Probabilistic
   * clock synchronization", 1989).
   */
  record PeerTime(long earliestMs, long latestMs) {}

  /**
   * Creates a clock.
   *
   * @param peerTimes supplies the current time of each peer
   * @param expectsPeerTimesSince whether a responsive peer has yet to report its time since a
   *     {@link System#nanoTime}. Must turn false within seconds
   */
  QuorumClock(
      InstantSource localClock,
      IntSupplier nodeCount,
      Supplier<List<PeerTime>> peerTimes,
      LongPredicate expectsPeerTimesSince) {
    this.localClock = TimeSource.of(localClock);
    this.nodeCount = nodeCount;
    this.peerTimes = peerTimes;
    this.expectsPeerTimesSince = expectsPeerTimesSince;
    this.lastReading = read(this.localClock);
  }

  private static ClockReading read(TimeSource clock) {
    return new ClockReading(TimeUnit.NANOSECONDS.toMillis(clock.nanoTime()), clock.millis());
  }

  /**
   * The peers' times are extrapolated with the monotonic clock, so they are behind after a
   * suspension of this node. Only newer ones distinguish that from a step of the local clock.
   */
  @Override
  public long confirmedMillis() {
    long stepNanos = checkForStep();
    while (expectsPeerTimesSince.test(stepNanos)) {
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
    return millis();
  }

  /** Returns when the latest step of the local clock was noticed. */
  private long checkForStep() {
    synchronized (lock) {
      ClockReading reading = read(localClock);
      if (reading.stepMsSince(lastReading) != 0) {
        lastStepNanos = System.nanoTime();
      }
      lastReading = reading;
      return lastStepNanos;
    }
  }

  @Override
  public boolean hasQuorum() {
    return peerTimes.get().size() + 1 > nodeCount.getAsInt() / 2;
  }

  @Override
  public long nanoTime() {
    return localClock.nanoTime();
  }

  @Override
  public long millis() {
    List<PeerTime> peers = peerTimes.get();
    long localMs = localClock.millis();
    List<Long> times = new ArrayList<>(List.of(localMs));
    for (PeerTime peer : peers) {
      // A slow response is no evidence against the local clock.
      times.add(Math.clamp(localMs, peer.earliestMs(), peer.latestMs()));
    }
    times.sort(null);
    return times.get((times.size() - 1) / 2);
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }
}
