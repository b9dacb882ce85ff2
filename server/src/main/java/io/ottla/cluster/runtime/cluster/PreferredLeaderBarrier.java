package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Waits until each group of a cluster has its preferred leader and every replica has entries.
 * Thread-safe.
 *
 * <p>The cluster is usable before that. Waiting spares the first clients a leader change, and
 * ensures that failover works, because a replica without entries does not vote.
 */
record PreferredLeaderBarrier(ClusterNetwork network, ClusterMembers members, ClusterMode mode) {
  /** Replicas are polled, because there is no notification when they receive entries. */
  private static final long POLL_INTERVAL_MILLIS = 10;

  /** Blocks until the condition holds or {@code timeout} expires. */
  void await(Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!isReached() && System.nanoTime() - deadlineNanos < 0) {
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
    }
  }

  /**
   * Returns whether the condition holds. Ignores groups whose preferred broker is not running or is
   * low on space.
   */
  private boolean isReached() {
    for (GroupSpec group : network.groups()) {
      int preferredBroker = network.preferredBroker(group);
      if (preferredBroker == 0
          || network.broker(preferredBroker).filter(BrokerLink::isLowOnSpace).isPresent()
          || mode.locator().stateOf(members.brokers().get(preferredBroker - 1))
              != BrokerState.RUNNING) {
        continue;
      }
      boolean hasPreferredLeader =
          mode.group(group.number())
              .leadership()
              .filter(leader -> leader.brokerId() == preferredBroker)
              .isPresent();
      if (!hasPreferredLeader || !allHaveEntries(group)) {
        return false;
      }
    }
    return true;
  }

  private boolean allHaveEntries(GroupSpec group) {
    return group.memberBrokerIds().stream()
        .flatMap(id -> members.brokers().get(id - 1).raft().stream())
        .map(broker -> broker.status(group.number()))
        .allMatch(status -> !status.running() || status.commitIndex() >= 0);
  }
}
