package io.ottla.cluster.runtime;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.transport.ClusterNetwork;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The state in which each group of a cluster is led by its preferred broker, and every replica has
 * entries. The cluster works before that. But then its first users see no changes of leadership,
 * and a replica without entries gives no candidate its vote. Thread-safe.
 */
record PreferredLeaderBarrier(ClusterNetwork network, ClusterMembers members, ClusterMode mode) {
  /** The pause between two looks at the replicas, which do not tell when they get entries. */
  private static final long PAUSE_MILLIS = 10;

  /** Waits for this state, for at most {@code limit}. */
  void await(Duration limit) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (!isReached() && System.nanoTime() < deadlineNanos) {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  /**
   * Returns whether the state is reached. Groups whose preferred broker does not run are ignored.
   */
  private boolean isReached() {
    for (GroupSpec group : network.groups()) {
      int wanted = network.preferredBroker(group);
      if (wanted == 0
          || mode.locator().stateOf(members.brokers().get(wanted - 1)) != BrokerState.RUNNING) {
        continue;
      }
      boolean preferred =
          mode.group(group.number())
              .leadership()
              .filter(leader -> leader.brokerId() == wanted)
              .isPresent();
      if (!preferred || !allHaveEntries(group)) {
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
