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
 * Triggers elections as soon as the process of a remote leader has exited. Its host then refuses
 * connections, so there is no need to wait for an election timeout. A partitioned or paused node
 * simply does not respond, and the normal timeouts apply. Thread-safe.
 *
 * <p>The surviving members stagger their elections to avoid a split vote. The member that follows
 * the failed leader in the member list goes first, and the others follow at intervals if there is
 * still no leader. A false positive costs an election but never loses an entry.
 *
 * <p>Once the new leader is ready, calls in flight to the old one get half a second to finish, or
 * none if its broker no longer responds to heartbeats.
 */
final class LeaderFailureDetector {
  /** Time allowed for one member's election before the next member starts its own. */
  private static final long ELECTION_STAGGER_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final ClusterNetwork network;
  private final int localBrokerId;
  private final int remoteBrokerId;
  private final AtomicBoolean isDown = new AtomicBoolean();

  LeaderFailureDetector(ClusterNetwork network, int localBrokerId, int remoteBrokerId) {
    this.network = network;
    this.localBrokerId = localBrokerId;
    this.remoteBrokerId = remoteBrokerId;
  }

  /** Called when the remote broker responds. */
  void onResponse() {
    isDown.set(false);
  }

  /** Called when the remote broker's host refuses a connection. Never blocks. */
  void onConnectionRefused() {
    if (isDown.compareAndSet(false, true)) {
      for (GroupSpec spec : network.groupsOf(remoteBrokerId)) {
        OptionalInt leader = network.knownLeader(spec.number());
        if (leader.isPresent() && leader.getAsInt() == remoteBrokerId) {
          Thread.ofVirtual().name("failover-" + spec.number()).start(() -> failOver(spec));
        }
      }
    }
  }

  private void failOver(GroupSpec spec) {
    List<Integer> members = spec.memberBrokerIds();
    int rank =
        Math.floorMod(
                members.indexOf(localBrokerId) - members.indexOf(remoteBrokerId), members.size())
            - 1;
    LockSupport.parkNanos(rank * ELECTION_STAGGER_NANOS);
    OptionalInt leader = network.knownLeader(spec.number());
    if (isDown.get() && (leader.isEmpty() || leader.getAsInt() == remoteBrokerId)) {
      FastFailover.trigger(network, spec, network.peerId(remoteBrokerId));
    }
  }
}
