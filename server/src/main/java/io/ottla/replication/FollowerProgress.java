package io.ottla.replication;

import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A replica beside the other members of its group, at one moment. Immutable.
 *
 * @param knowsLeader whether the replica has a leader, which may be itself
 * @param others the status of each other member, by broker
 */
record FollowerProgress(
    ReplicaStatus own, boolean knowsLeader, Map<Integer, ReplicaStatus> others) {
  /** Looks at a replica, and at what the other members have last said. Never blocks. */
  static FollowerProgress of(GroupReplica replica, ClusterNetwork network) {
    int group = replica.spec().number();
    Map<Integer, ReplicaStatus> others = new TreeMap<>();
    for (int member : replica.spec().memberBrokerIds()) {
      if (member != replica.brokerId()) {
        Optional<BrokerLink> broker = network.broker(member);
        others.put(member, broker.map(link -> link.status(group)).orElse(ReplicaStatus.ABSENT));
      }
    }
    return new FollowerProgress(replica.status(), replica.leader().isPresent(), others);
  }

  private Optional<Map.Entry<Integer, ReplicaStatus>> otherLeader() {
    return others.entrySet().stream().filter(each -> each.getValue().leaderReady()).findAny();
  }

  /** Returns whether another member leads, and has applied more than the replica. */
  boolean lagsBehindLeader() {
    return !own.leaderReady()
        && otherLeader()
            .filter(leader -> leader.getValue().appliedIndex() > own.appliedIndex())
            .isPresent();
  }

  /** Returns whether the replica has a leader, and all that this leader is known to have. */
  boolean isInStep() {
    return knowsLeader && own.upToDate() && !lagsBehindLeader();
  }

  /** Says, for people, why a replica is not {@linkplain #isInStep in step}. */
  String reason() {
    return otherLeader().map(this::behind).orElseGet(this::withoutLeader);
  }

  private String behind(Map.Entry<Integer, ReplicaStatus> leader) {
    String cause =
        !own.stalled().isEmpty() && !own.stalled().equals(StallMonitor.FOLLOWING)
            ? "this stands still: " + own.stalled()
            : knowsLeader
                ? "if it stays so, the leader's entries do not arrive, or do not fit those here"
                : "the leader does not reach it";
    return "it has applied %d, and the leader, broker %d, has applied %d; %s"
        .formatted(own.appliedIndex(), leader.getKey(), leader.getValue().appliedIndex(), cause);
  }

  private String withoutLeader() {
    var absent = others.keySet().stream().filter(id -> !others.get(id).running()).toList();
    return (knowsLeader ? "its leader is not ready" : "it knows no leader")
        + (absent.isEmpty()
            ? "; all brokers answer, so votes or entries are refused or come too late"
            : "; brokers " + absent + " do not answer or take no part");
  }
}
