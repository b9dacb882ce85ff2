package io.ottla.replication;

import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A snapshot of a replica's progress relative to the other members of its group. Immutable.
 *
 * <p>A follower is stalled if it applies nothing for ten seconds while its leader is ahead. The
 * reason is logged once a minute.
 *
 * @param local the status of the replica itself
 * @param hasLeader whether the replica has a known leader, which may be itself
 * @param peers the status of every other member, by broker id
 * @param memberKind the term for a member in messages
 */
record FollowerProgress(
    ReplicaStatus local, boolean hasLeader, Map<Integer, ReplicaStatus> peers, String memberKind) {
  /** Captures the replica's status and the last reported status of its peers. Does not block. */
  static FollowerProgress of(GroupReplica replica, ClusterNetwork network) {
    int group = replica.spec().number();
    Map<Integer, ReplicaStatus> peers = new TreeMap<>();
    for (int member : replica.spec().memberBrokerIds()) {
      if (member != replica.brokerId()) {
        Optional<BrokerLink> broker = network.broker(member);
        peers.put(member, broker.map(link -> link.status(group)).orElse(ReplicaStatus.ABSENT));
      }
    }
    return new FollowerProgress(
        replica.status(), replica.leaderId().isPresent(), peers, replica.spec().memberKind());
  }

  private Optional<Map.Entry<Integer, ReplicaStatus>> leaderAmongPeers() {
    return peers.entrySet().stream().filter(peer -> peer.getValue().leaderReady()).findAny();
  }

  /**
   * Returns whether another member is the leader and has applied more entries than this replica.
   */
  boolean lagsBehindLeader() {
    return !local.leaderReady()
        && leaderAmongPeers()
            .filter(leader -> leader.getValue().appliedIndex() > local.appliedIndex())
            .isPresent();
  }

  /** Returns the number of entries that any member knows to be committed, and this one lacks. */
  long lag() {
    long commitIndex =
        peers.values().stream()
            .mapToLong(ReplicaStatus::commitIndex)
            .reduce(local.commitIndex(), Math::max);
    return Math.max(0, commitIndex - local.appliedIndex());
  }

  /** Returns whether the replica has a leader and has caught up with its last reported progress. */
  boolean isInSync() {
    return hasLeader && local.upToDate() && !lagsBehindLeader();
  }

  /**
   * Returns a human-readable explanation of why the replica is not {@linkplain #isInSync in sync}.
   */
  String outOfSyncReason() {
    return leaderAmongPeers().map(this::describeLag).orElseGet(this::describeMissingLeader);
  }

  private String describeLag(Map.Entry<Integer, ReplicaStatus> leader) {
    String cause =
        local.isStalled() && !local.stalledOperations().equals(List.of(StallMonitor.CATCH_UP))
            ? "stalled: " + String.join(", ", local.stalledOperations())
            : hasLeader
                ? "if this persists, the leader's entries are not arriving or conflict with"
                    + " the local journal"
                : "the leader cannot reach it";
    return "its applied index is %d, while the leader, %s %d, is at %d; %s"
        .formatted(
            local.appliedIndex(),
            memberKind,
            leader.getKey(),
            leader.getValue().appliedIndex(),
            cause);
  }

  private String describeMissingLeader() {
    var absent = peers.keySet().stream().filter(id -> !peers.get(id).running()).toList();
    return (hasLeader ? "its leader is not ready" : "it has no known leader")
        + (absent.isEmpty()
            ? "; all "
                + memberKind
                + "s are responding, so votes or entries are being rejected or"
                + " arriving too late"
            : "; " + memberKind + "s " + absent + " are unreachable or not participating");
  }
}
