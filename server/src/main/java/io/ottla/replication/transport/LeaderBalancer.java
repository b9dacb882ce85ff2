package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.replica.GroupReplica;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership away from a broker whose disk is below its reserve or whose node has more
 * broken links than another member's, and back to a group's preferred broker once that broker has
 * caught up. Each broker balances the groups for which it is the leader. Called only on the
 * broker's maintenance thread. Transfers run on separate threads, at most one per group.
 *
 * <p>Raft needs only the leader's calls to a majority. But every node forwards requests to the
 * leader, and the leader should replicate to every follower, so it needs all of its links in both
 * directions.
 *
 * <p>Invariant: the target's disk is never below its reserve. Unless the leader's is, the target
 * has fewer broken links, or none and is preferred. So the rules cannot alternate. The leader
 * counts only its lasting faults and the target all of its own, so that a brief one causes no
 * transfer.
 */
public final class LeaderBalancer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);

  /** Maximum lag of the target, small enough for it to catch up during the transfer. */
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
   * Starts an asynchronous leadership transfer if the replica is the leader and a better broker is
   * ready to take over.
   */
  public void balance(GroupReplica replica) {
    GroupSpec spec = replica.spec();
    Optional<Integer> target = chooseTarget(replica);
    if (target.isEmpty()) {
      backoffs.remove(spec.number());
      return;
    }
    Backoff backoff = backoffs.getOrDefault(spec.number(), Backoff.NONE);
    if (backoff.hasElapsed() && transfersInProgress.add(spec.number())) {
      Thread.startVirtualThread(() -> transferTo(replica, target.get(), backoff));
    }
  }

  /**
   * Returns whether the replica is a leader that should be replaced as soon as that is possible.
   */
  public boolean shouldYield(GroupReplica replica) {
    int preferred = network.preferredBroker(replica.spec());
    boolean prefersOther = preferred != 0 && preferred != replica.brokerId();
    return replica.isLeader()
        && (prefersOther
            || network.isLocalDiskLow(replica.brokerId())
            || network.lastingBrokenLinkCount() > 0);
  }

  /** Returns the broker to which the replica should transfer its leadership now, if any. */
  Optional<Integer> chooseTarget(GroupReplica replica) {
    ReplicaStatus leader = replica.status();
    if (!leader.leaderReady()) {
      return Optional.empty();
    }
    GroupSpec spec = replica.spec();
    int preferred = network.preferredBroker(spec);
    boolean isLowOnSpace = network.isLocalDiskLow(replica.brokerId());
    int brokenLinkCount = network.lastingBrokenLinkCount();
    return spec.memberBrokerIds().stream()
        .filter(member -> member != replica.brokerId())
        .flatMap(member -> network.broker(member).stream())
        .filter(broker ->
            isLowOnSpace
                || broker.brokenLinkCount() < brokenLinkCount
                || (broker.brokerId() == preferred && broker.brokenLinkCount() == 0))
        .filter(broker -> canTakeOver(replica, leader, broker))
        .min(
            Comparator.comparingInt(BrokerLink::brokenLinkCount)
                .thenComparing(broker -> broker.brokerId() != preferred))
        .map(BrokerLink::brokerId);
  }

  private void transferTo(GroupReplica replica, int brokerId, Backoff backoff) {
    GroupSpec spec = replica.spec();
    try {
      RaftPeerId target = network.peerId(brokerId);
      boolean succeeded = transfer.transfer(replica, target, TimeUnit.SECONDS.toMillis(1));
      backoffs.put(spec.number(), succeeded ? Backoff.NONE : backoff.afterFailure());
      LOG.debug(
          "leadership transfer finished: group={} from={} to={} succeeded={}",
          spec.number(),
          replica.brokerId(),
          brokerId,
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
   * Returns whether a broker is healthy, has free space and is nearly caught up. Uses that broker's
   * own status, because the leader's view of a follower is stale during a rebuild.
   */
  private boolean canTakeOver(GroupReplica replica, ReplicaStatus leader, BrokerLink broker) {
    return !broker.declinesLeadership()
        && !broker.isLowOnSpace()
        && isCaughtUp(
            broker.status(replica.spec().number()),
            repliedCommitIndex(replica, broker.brokerId()),
            leader);
  }

  private long repliedCommitIndex(GroupReplica leader, int brokerId) {
    RaftPeerId follower = network.peerId(brokerId);
    return leader.division().getCommitInfos().stream()
        .filter(member -> member.getServer().getId().equals(follower.toByteString()))
        .mapToLong(CommitInfoProto::getCommitIndex)
        .findAny()
        .orElse(-1);
  }

  /**
   * Returns whether the target replica is healthy and nearly caught up in the leader's term. A
   * remote status stays cached for a second after its broker fails. Requiring the leader's term
   * excludes a status from before the election that replaced that broker.
   *
   * @param repliedCommitIndex the commit index in the target's latest reply. Under load, the one in
   *     a remote status is always too old
   */
  static boolean isCaughtUp(ReplicaStatus target, long repliedCommitIndex, ReplicaStatus leader) {
    return target.running()
        && target.term() == leader.term()
        && !target.isStalled()
        && target.upToDate()
        && leader.commitIndex() - Math.max(target.commitIndex(), repliedCommitIndex)
            <= MAX_LAG_ENTRIES
        // A new leader accepts no proposals until it has applied all committed entries.
        && target.commitIndex() - target.appliedIndex() <= MAX_LAG_ENTRIES;
  }
}
