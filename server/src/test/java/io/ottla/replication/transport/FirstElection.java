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
 * Gives a new group its first leader, for tests whose time-outs are too long to wait for. Ratis has
 * a short time-out for the first try only. If that try splits the votes, nobody stands for a long
 * time. This class then ends the time-out of one member after the other. Used by one thread.
 *
 * <p>The short time-out can also end after the election. That follower then stands in vain, and
 * forgets its leader until the next heartbeat. So this class asks the leader for heartbeats, too.
 */
public final class FirstElection {
  private static final Duration STEP = Duration.ofMillis(100);

  private final List<Division> members = new ArrayList<>();
  private final List<LocalReplicationGroup> groups = new ArrayList<>();
  private int tries;

  private FirstElection(int group, List<ClusterNetwork> networks) {
    for (ClusterNetwork network : networks) {
      groups.add(network.ledGroup(group));
      GroupSpec spec = network.spec(group);
      for (int member : spec.memberBrokerIds()) {
        Optional.ofNullable(network.rpc(network.peerId(member)))
            .flatMap(rpc -> rpc.connectedReplica(RaftGroupId.valueOf(spec.id())))
            .ifPresent(replica -> members.add(replica.division()));
      }
    }
  }

  /**
   * Waits until the group has a leader that all members follow. Nobody is made to stand after that.
   *
   * @param networks those of all processes that have a member, which must be started
   */
  public static void await(int group, List<ClusterNetwork> networks) {
    Awaitility.await().pollInterval(STEP).until(new FirstElection(group, networks)::advance);
  }

  /** Lets the next member stand if nobody does. Returns whether the election is over. */
  private boolean advance() throws ReflectiveOperationException, InterruptedException {
    if (members.stream().allMatch(member -> member.getInfo().isFollower())) {
      stand(members.get(tries++ % members.size()));
    } else if (members.stream().anyMatch(member -> member.getInfo().getLeaderId() == null)) {
      for (LocalReplicationGroup group : groups) {
        var _ = group.stillLeads(STEP); // sends each follower a heartbeat
      }
    }
    return members.stream().anyMatch(member -> member.getInfo().isLeaderReady())
        && members.stream().noneMatch(member -> member.getInfo().isCandidate())
        && members.stream().map(member -> member.getInfo().getLeaderId()).distinct().count() == 1;
  }

  /** Does what Ratis does at the end of a time-out. */
  static void stand(Division member) throws ReflectiveOperationException {
    Method change = member.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
    change.setAccessible(true);
    synchronized (member) {
      if (member.getInfo().isFollower()) {
        change.invoke(member, false);
      }
    }
  }
}
