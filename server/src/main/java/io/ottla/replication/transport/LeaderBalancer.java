package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.replica.GroupReplica;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns leadership to a group's preferred broker, once that broker has caught up. Each broker
 * balances the groups that it leads itself. Used by the broker's chores thread only. Each hand-over
 * runs on a thread of its own, one at a time for each group.
 */
public final class LeaderBalancer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);

  /**
   * The most entries that the preferred broker may lack, so that it catches up within the
   * hand-over.
   */
  private static final long CLOSE_ENTRIES = 64;

  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Map<Integer, Failures> failures = new ConcurrentHashMap<>();
  private final Set<Integer> underWay = ConcurrentHashMap.newKeySet();
  private final ClusterNetwork network;
  private final LeadershipTransfer transfer;

  public LeaderBalancer(ClusterNetwork network, LeadershipTransfer transfer) {
    this.network = network;
    this.transfer = transfer;
  }

  /** Checks a replica. If its leadership should move, hands it over on another thread. */
  public void balance(GroupReplica replica) {
    GroupSpec spec = replica.spec();
    int preferred = network.preferredBroker(spec);
    if (preferred == 0
        || preferred == replica.brokerId()
        || !replica.status().leaderReady()
        || !isClose(replica.status(), spec, preferred)) {
      failures.remove(spec.number());
      return;
    }
    Failures before = failures.getOrDefault(spec.number(), Failures.NONE);
    if (before.isOver() && underWay.add(spec.number())) {
      Thread.startVirtualThread(() -> handBack(replica, preferred, before));
    }
  }

  private void handBack(GroupReplica replica, int preferred, Failures before) {
    GroupSpec spec = replica.spec();
    try {
      RaftPeerId to = network.peerId(preferred);
      boolean moved = transfer.transfer(replica, to, TimeUnit.SECONDS.toMillis(1));
      failures.put(spec.number(), moved ? Failures.NONE : before.oneMore());
      LOG.debug(
          "leadership to preferred broker: group={} from={} to={} done={}",
          spec.number(),
          replica.brokerId(),
          preferred,
          moved);
    } finally {
      underWay.remove(spec.number());
    }
  }

  /**
   * The number of failed hand-overs in a row, and the time of the last one. Each new try waits
   * longer than the one before, up to a limit.
   */
  private record Failures(int count, long lastNanos) {
    static final Failures NONE = new Failures(0, 0);

    boolean isOver() {
      return count == 0
          || System.nanoTime() - lastNanos
              >= Math.min(LONGEST_PAUSE_NANOS, FIRST_PAUSE_NANOS << Math.min(count, 10));
    }

    Failures oneMore() {
      return new Failures(count + 1, System.nanoTime());
    }
  }

  /**
   * Returns whether the preferred broker runs well and is close behind the leader. Asks that broker
   * itself, because the leader's knowledge is outdated while the replica is being rebuilt.
   */
  private boolean isClose(ReplicaStatus leader, GroupSpec spec, int wanted) {
    return network
        .broker(wanted)
        .filter(broker -> !broker.isStopping())
        .filter(broker -> follows(broker.status(spec.number()), leader))
        .isPresent();
  }

  /**
   * A report from another machine outlives its broker for a second. One of the leader's term is
   * younger than the election that replaced it.
   */
  static boolean follows(ReplicaStatus preferred, ReplicaStatus leader) {
    return preferred.running()
        && preferred.term() == leader.term()
        && preferred.stalled().isEmpty()
        && preferred.upToDate()
        && leader.commitIndex() - preferred.commitIndex() <= CLOSE_ENTRIES;
  }
}
