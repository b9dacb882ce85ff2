package io.ottla.cluster.runtime.broker;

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
 * Restarts brokers once the resource shortage that stopped them is resolved. Also suspends a broker
 * whose disk is full, if each of its groups has a quorum without it. Confined to the cluster's
 * lifecycle thread.
 */
public final class BrokerRestarter {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerRestarter.class);
  private static final long INITIAL_BACKOFF_NANOS = Duration.ofMillis(500).toNanos();
  private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long BACKOFF_RESET_NANOS = Duration.ofMinutes(1).toNanos();

  /** Upper bound on the file descriptors that a broker opens during startup. */
  private static final int STARTUP_DESCRIPTORS = 32;

  private final List<Broker> brokers;
  private final IntPredicate isHealthy;
  private final Supplier<List<GroupSpec>> groups;
  private final DiskSpaceMonitor spaceMonitor;
  private final IntSupplier freeDescriptors;
  private final LongSupplier nanoTime;
  private final Map<Integer, RestartAttempt> attempts = new HashMap<>();

  /**
   * The latest attempt to restart a broker.
   *
   * @param atNanos the time of the attempt
   * @param backoffNanos minimum time until the next attempt
   * @param wasDiskFull whether the disk was full; if so, the backoff is reset once space is
   *     available
   */
  private record RestartAttempt(long atNanos, long backoffNanos, boolean wasDiskFull) {}

  /**
   * Creates a restarter.
   *
   * @param brokers a live view of the local brokers
   * @param isHealthy tests whether the broker with a given id can vote and has free disk space
   */
  public BrokerRestarter(
      List<Broker> brokers,
      IntPredicate isHealthy,
      Supplier<List<GroupSpec>> groups,
      DiskSpaceMonitor spaceMonitor,
      IntSupplier freeDescriptors,
      LongSupplier nanoTime) {
    this.brokers = brokers;
    this.isHealthy = isHealthy;
    this.groups = groups;
    this.spaceMonitor = spaceMonitor;
    this.freeDescriptors = freeDescriptors;
    this.nanoTime = nanoTime;
  }

  /** Restarts and suspends brokers as needed. Returns whether it acted on any broker. */
  public boolean runOnce() {
    List<Broker> due = brokers.stream().filter(this::isRestartDue).toList();
    due.forEach(this::recordAttempt);
    // A shortage usually stops several brokers, and each startup waits for dozens of fsyncs.
    BrokerLifecycle.forEachInParallel(due, "restart-broker-", BrokerRestarter::restart);
    boolean changed = !due.isEmpty();
    for (Broker broker : brokers) {
      if (!due.contains(broker)
          && broker.state() == BrokerState.RUNNING
          && spaceLevel(broker) == Level.BELOW_FLOOR
          && hasQuorumWithout(broker)) {
        LOG.warn("suspending broker, its disk is full: broker={}", broker.id());
        broker.suspendForSpace("its disk is full");
        changed = true;
      }
    }
    return changed;
  }

  private boolean isRestartDue(Broker broker) {
    RestartAttempt last = lastAttempt(broker);
    return (broker.state() == BrokerState.WAITING || broker.isDirectoryMissing())
        && isCauseResolved(broker)
        && (last == null || nanoTime.getAsLong() - last.atNanos() >= last.backoffNanos());
  }

  /**
   * Returns the last attempt, or null if there is none or the disk was full then and no longer is.
   */
  private @Nullable RestartAttempt lastAttempt(Broker broker) {
    RestartAttempt last = attempts.get(broker.id());
    boolean hasFreeSpace = spaceLevel(broker) != Level.BELOW_FLOOR;
    return last != null && last.wasDiskFull() && hasFreeSpace ? null : last;
  }

  private boolean isCauseResolved(Broker broker) {
    if (broker.isDirectoryMissing()) {
      // Retry, because the remote brokers to rebuild from are discovered only after startup.
      return brokers.size() < groups.get().size() - 1 && hasQuorumWithout(broker);
    }
    return broker
        .failure()
        .flatMap(BrokerFailure::shortage)
        .map(shortage ->
            switch (shortage) {
              case SPACE -> spaceLevel(broker) != Level.BELOW_FLOOR || canRunOnBallast(broker);
              case DESCRIPTORS -> freeDescriptors.getAsInt() >= STARTUP_DESCRIPTORS;
            })
        .orElse(false);
  }

  /**
   * Returns whether the broker is needed for a quorum, and the space freed by its ballast is enough
   * to start it.
   */
  private boolean canRunOnBallast(Broker broker) {
    DiskSpaceMonitor.MeasuredSpace space = spaceMonitor.reading(broker.id());
    long ballastBytes = Ballast.bytesFor(space.reserveBytes());
    return ballastBytes > 0 && space.usableBytes() >= ballastBytes / 2 && !hasQuorumWithout(broker);
  }

  private void recordAttempt(Broker broker) {
    long nowNanos = nanoTime.getAsLong();
    RestartAttempt last = lastAttempt(broker);
    long backoffNanos =
        last == null || nowNanos - last.atNanos() > BACKOFF_RESET_NANOS
            ? INITIAL_BACKOFF_NANOS
            : Math.min(2 * last.backoffNanos(), MAX_BACKOFF_NANOS);
    attempts.put(
        broker.id(),
        new RestartAttempt(nowNanos, backoffNanos, spaceLevel(broker) == Level.BELOW_FLOOR));
  }

  private static void restart(Broker broker) {
    LOG.info("restarting broker, the cause of its failure is resolved: broker={}", broker.id());
    try {
      broker.restart();
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn("broker restart failed: broker={}", broker.id(), e);
    }
  }

  private boolean hasQuorumWithout(Broker broker) {
    for (GroupSpec group : groups.get()) {
      List<Integer> members = group.memberBrokerIds();
      if (!members.contains(broker.id())) {
        continue;
      }
      long healthyPeers =
          members.stream().filter(id -> id != broker.id() && isHealthy.test(id)).count();
      if (healthyPeers <= members.size() / 2) {
        return false;
      }
    }
    return true;
  }

  private Level spaceLevel(Broker broker) {
    return spaceMonitor.reading(broker.id()).level();
  }
}
