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
 * Transfers leadership back to a group's preferred broker once that broker has caught up. Each
 * broker balances the groups for which it is the leader. Called only on the broker's maintenance
 * thread. Transfers run on separate threads, at most one per group.
 */
public final class LeaderBalancer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);

  /** Maximum lag of the preferred broker, small enough for it to catch up during the transfer. */
  private static final long MAX_LAG_ENTRIES = 64;

  private static final long BASE_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Map<Integer, Backoff> backoffs = new ConcurrentHashMap<>();
  private final Set<Integer> transfersInProgress = ConcurrentHashMap.newKeySet();
  private final ClusterNetwork network;
  private final LeadershipTransfer transfer;

  public LeaderBalancer(ClusterNetwork network, LeadershipTransfer transfer) {
    this.network = network;
    this.transfer = transfer;
  }

  /**
   * Starts an asynchronous leadership transfer if the replica is the leader and the preferred
   * broker is ready to take over.
   */
  public void balance(GroupReplica replica) {
    GroupSpec spec = replica.spec();
    int preferred = network.preferredBroker(spec);
    if (preferred == 0
        || preferred == replica.brokerId()
        || !replica.status().leaderReady()
        || !isPreferredReady(replica.status(), spec, preferred)) {
      backoffs.remove(spec.number());
      return;
    }
    Backoff backoff = backoffs.getOrDefault(spec.number(), Backoff.NONE);
    if (backoff.hasElapsed() && transfersInProgress.add(spec.number())) {
      Thread.startVirtualThread(() -> transferToPreferred(replica, preferred, backoff));
    }
  }

  private void transferToPreferred(GroupReplica replica, int preferred, Backoff backoff) {
    GroupSpec spec = replica.spec();
    try {
      RaftPeerId target = network.peerId(preferred);
      boolean succeeded = transfer.transfer(replica, target, TimeUnit.SECONDS.toMillis(1));
      backoffs.put(spec.number(), succeeded ? Backoff.NONE : backoff.afterFailure());
      LOG.debug(
          "leadership transfer to preferred broker finished: group={} from={} to={} succeeded={}",
          spec.number(),
          replica.brokerId(),
          preferred,
          succeeded);
    } finally {
      transfersInProgress.remove(spec.number());
    }
  }

  /** Capped exponential backoff after consecutive failed transfers. */
  private record Backoff(int failureCount, long lastFailureNanos) {
    static final Backoff NONE = new Backoff(0, 0);

    boolean hasElapsed() {
      return failureCount == 0
          || System.nanoTime() - lastFailureNanos
              >= Math.min(MAX_BACKOFF_NANOS, BASE_BACKOFF_NANOS << Math.min(failureCount, 10));
    }

    Backoff afterFailure() {
      return new Backoff(failureCount + 1, System.nanoTime());
    }
  }

  /**
   * Returns whether the preferred broker is healthy and nearly caught up. Uses that broker's own
   * status, because the leader's view of a follower is stale during a rebuild.
   */
  private boolean isPreferredReady(ReplicaStatus leader, GroupSpec spec, int preferredBrokerId) {
    return network
        .broker(preferredBrokerId)
        .filter(broker -> !broker.isStopping())
        .filter(broker -> isCaughtUp(broker.status(spec.number()), leader))
        .isPresent();
  }

  /**
   * Returns whether the preferred replica is healthy and nearly caught up in the leader's term. A
   * remote status stays cached for a second after its broker fails. Requiring the leader's term
   * excludes a status from before the election that replaced that broker.
   */
  static boolean isCaughtUp(ReplicaStatus preferred, ReplicaStatus leader) {
    return preferred.running()
        && preferred.term() == leader.term()
        && preferred.stalled().isEmpty()
        && preferred.upToDate()
        && leader.commitIndex() - preferred.commitIndex() <= MAX_LAG_ENTRIES;
  }
}
