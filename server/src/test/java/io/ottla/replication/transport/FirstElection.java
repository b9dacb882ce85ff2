package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.replica.LocalReplicationGroup;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer.Division;
import org.awaitility.Awaitility;

/**
 * Drives the first election of a new group, for tests with very long election timeouts. Not
 * thread-safe.
 *
 * <p>Ratis uses a short timeout only for the first attempt, so a split vote would leave the group
 * without a leader for a long time. In that case, this class starts an election on each member in
 * turn.
 *
 * <p>A follower's short timeout can also expire after a leader was elected. That follower loses its
 * election and has no leader until the next heartbeat, so this class also triggers heartbeats.
 */
public final class FirstElection {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final List<Division> members = new ArrayList<>();
  private final List<LocalReplicationGroup> groups = new ArrayList<>();
  private int attempts;

  private FirstElection(int group, List<ClusterNetwork> networks) {
    for (ClusterNetwork network : networks) {
      groups.add(network.localGroup(group));
      GroupSpec spec = network.spec(group);
      for (int member : spec.memberBrokerIds()) {
        Optional.ofNullable(network.localEndpoint(network.peerId(member)))
            .flatMap(rpc -> rpc.connectedReplica(RaftGroupId.valueOf(spec.id())))
            .ifPresent(replica -> members.add(replica.division()));
      }
    }
  }

  /**
   * Waits until the group has a leader that all members follow. Starts no elections after that.
   *
   * @param networks the networks of all nodes that host a member; the members must be running
   */
  public static void await(int group, List<ClusterNetwork> networks) {
    Awaitility.await()
        .pollInterval(POLL_INTERVAL)
        .until(new FirstElection(group, networks)::advance);
  }

  /**
   * Starts an election on the next member if all are followers. Returns whether all members follow
   * a ready leader.
   */
  private boolean advance() throws ReflectiveOperationException, InterruptedException {
    if (members.stream().allMatch(member -> member.getInfo().isFollower())) {
      startElection(members.get(attempts++ % members.size()));
    } else if (members.stream().anyMatch(member -> member.getInfo().getLeaderId() == null)) {
      for (LocalReplicationGroup group : groups) {
        var _ = group.confirmLeadership(POLL_INTERVAL); // sends each follower a heartbeat
      }
    }
    return members.stream().anyMatch(member -> member.getInfo().isLeaderReady())
        && members.stream().noneMatch(member -> member.getInfo().isCandidate())
        && members.stream().map(member -> member.getInfo().getLeaderId()).distinct().count() == 1;
  }

  /** Turns a follower into a candidate, as Ratis does when the election timeout expires. */
  static void startElection(Division member) throws ReflectiveOperationException {
    Method changeToCandidate =
        member.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
    changeToCandidate.setAccessible(true);
    synchronized (member) {
      if (member.getInfo().isFollower()) {
        changeToCandidate.invoke(member, false);
      }
    }
  }
}
