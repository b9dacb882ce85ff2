package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.space.Ballast;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.replication.api.GroupSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts failed brokers again once the resource that they lacked is available. Also stops brokers
 * whose disk is full, if every group of theirs has a majority without them. Used only by the
 * cluster's life cycle.
 */
final class BrokerRestarter {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerRestarter.class);
  private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(500).toNanos();
  private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long WELL_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  /** An upper bound for the file descriptors that a broker opens during its start. */
  private static final int NEEDED_DESCRIPTORS = 32;

  private final List<Broker> brokers;
  private final IntPredicate isSound;
  private final Supplier<List<GroupSpec>> groups;
  private final DiskSpaceMonitor space;
  private final IntSupplier freeDescriptors;
  private final LongSupplier nanoTime;
  private final Map<Integer, LatestStart> attempts = new HashMap<>();

  /**
   * The latest start of a broker.
   *
   * @param atNanos the time of the start
   * @param pauseNanos the pause before the next start if the broker fails again
   * @param onBallast whether the disk was full; such a start does not count once there is space
   */
  private record LatestStart(long atNanos, long pauseNanos, boolean onBallast) {}

  /**
   * @param brokers the brokers that are started and stopped here
   * @param isSound returns whether a broker of the cluster runs and has space, by its id
   */
  BrokerRestarter(
      List<Broker> brokers,
      IntPredicate isSound,
      Supplier<List<GroupSpec>> groups,
      DiskSpaceMonitor space,
      IntSupplier freeDescriptors,
      LongSupplier nanoTime) {
    this.brokers = brokers;
    this.isSound = isSound;
    this.groups = groups;
    this.space = space;
    this.freeDescriptors = freeDescriptors;
    this.nanoTime = nanoTime;
  }

  /** Starts and stops brokers as required; returns whether it did so for any broker. */
  boolean look() {
    boolean changed = false;
    for (Broker broker : brokers) {
      if ((broker.state() == BrokerState.WAITING || broker.lacksHome()) && isDue(broker)) {
        revive(broker);
        changed = true;
      } else if (broker.state() == BrokerState.RUNNING
          && level(broker) == Level.BELOW_FLOOR
          && isDispensable(broker)) {
        LOG.warn("broker steps aside, its disk is full: broker={}", broker.id());
        broker.stepAside("its disk is full");
        changed = true;
      }
    }
    return changed;
  }

  private boolean isDue(Broker broker) {
    LatestStart last = lastThatCounts(broker);
    return isCauseGone(broker)
        && (last == null || nanoTime.getAsLong() - last.atNanos() >= last.pauseNanos());
  }

  /** Returns the latest start that counts; null if there is none. */
  private @Nullable LatestStart lastThatCounts(Broker broker) {
    LatestStart last = attempts.get(broker.id());
    boolean hasRoomNow = level(broker) != Level.BELOW_FLOOR;
    return last != null && last.onBallast() && hasRoomNow ? null : last;
  }

  private boolean isCauseGone(Broker broker) {
    if (broker.lacksHome()) {
      // A node learns only after its start that the other nodes' brokers have their directories.
      return brokers.size() < groups.get().size() - 1 && isDispensable(broker);
    }
    return broker
        .failure()
        .flatMap(BrokerFailure::waitsFor)
        .map(
            want ->
                switch (want) {
                  case SPACE -> level(broker) != Level.BELOW_FLOOR || canRunOnBallast(broker);
                  case DESCRIPTORS -> freeDescriptors.getAsInt() >= NEEDED_DESCRIPTORS;
                })
        .orElse(false);
  }

  /**
   * Returns whether the broker's groups need it and the space freed by its ballast is enough for a
   * start.
   */
  private boolean canRunOnBallast(Broker broker) {
    DiskSpaceMonitor.MeasuredSpace reading = space.of(broker.id());
    long ballastBytes = Ballast.bytesFor(reading.reserveBytes());
    return ballastBytes > 0 && reading.usableBytes() >= ballastBytes / 2 && !isDispensable(broker);
  }

  private void revive(Broker broker) {
    long nowNanos = nanoTime.getAsLong();
    LatestStart last = lastThatCounts(broker);
    long pauseNanos =
        last == null || nowNanos - last.atNanos() > WELL_AFTER_NANOS
            ? FIRST_PAUSE_NANOS
            : Math.min(2 * last.pauseNanos(), LONGEST_PAUSE_NANOS);
    attempts.put(
        broker.id(), new LatestStart(nowNanos, pauseNanos, level(broker) == Level.BELOW_FLOOR));
    LOG.info("broker is started again, what it waited for is there: broker={}", broker.id());
    try {
      broker.startAgain();
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn("broker cannot start again yet: broker={}", broker.id(), e);
    }
  }

  private boolean isDispensable(Broker broker) {
    for (GroupSpec group : groups.get()) {
      List<Integer> members = group.memberBrokerIds();
      if (!members.contains(broker.id())) {
        continue;
      }
      long others = members.stream().filter(id -> id != broker.id() && isSound.test(id)).count();
      if (others <= members.size() / 2) {
        return false;
      }
    }
    return true;
  }

  private Level level(Broker broker) {
    return space.of(broker.id()).level();
  }
}
