package io.ottla.replication.remote;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.FastFailover;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Makes groups elect their next leader as soon as the process of their leader has ended. Such a
 * machine refuses connections, so nobody needs to wait for a time-out. A machine that is cut off,
 * or stands still, only does not answer. For it, the time-outs apply. Thread-safe.
 *
 * <p>Each machine that is left may stand for election, but not at the same moment, since both would
 * then vote for themselves. The next one in the group's order begins, and the others follow in
 * steps if there is still no leader. A wrong guess costs an election, but never an entry.
 */
final class LeaderLoss {
  /** The time that an election gets before another member stands as well. */
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final ClusterNetwork network;
  private final int ownBrokerId;
  private final int brokerId;
  private final AtomicBoolean isGone = new AtomicBoolean();

  /**
   * @param brokerId the broker on the other machine
   */
  LeaderLoss(ClusterNetwork network, int ownBrokerId, int brokerId) {
    this.network = network;
    this.ownBrokerId = ownBrokerId;
    this.brokerId = brokerId;
  }

  /** Called when the broker has answered. */
  void answered() {
    isGone.set(false);
  }

  /** Called when the broker's machine has refused a connection. Never blocks. */
  void refused() {
    if (isGone.compareAndSet(false, true)) {
      for (GroupSpec spec : network.groupsOf(brokerId)) {
        OptionalInt leader = network.knownLeader(spec.number());
        if (leader.isPresent() && leader.getAsInt() == brokerId) {
          Thread.ofVirtual().name("succession-" + spec.number()).start(() -> succeed(spec));
        }
      }
    }
  }

  private void succeed(GroupSpec spec) {
    List<Integer> members = spec.memberBrokerIds();
    int steps =
        Math.floorMod(members.indexOf(ownBrokerId) - members.indexOf(brokerId), members.size()) - 1;
    LockSupport.parkNanos(steps * STEP_NANOS);
    OptionalInt leader = network.knownLeader(spec.number());
    if (isGone.get() && (leader.isEmpty() || leader.getAsInt() == brokerId)) {
      FastFailover.begin(network, spec, network.peerId(brokerId));
    }
  }
}
