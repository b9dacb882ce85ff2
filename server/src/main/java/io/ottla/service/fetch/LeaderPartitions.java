package io.ottla.service.fetch;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.fetch.PartitionUnavailable.UnavailableReason;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * Resolves requested partitions to the leader replicas on one broker, checking permissions and
 * leader epochs. Immutable.
 *
 * @param brokerId the broker that received the request
 * @param authorization the principal's permissions
 */
record LeaderPartitions(ServingCluster cluster, int brokerId, AuthorizationContext authorization) {
  /** The result of looking up a partition on the broker. */
  sealed interface PartitionLocation {
    /**
     * The broker is the partition's leader.
     *
     * @param reader reads at the requested isolation level
     * @param epoch the current leader epoch
     */
    record Local(
        PartitionId id, DataGroup group, LeaderReplica replica, PartitionReader reader, int epoch)
        implements PartitionLocation {}

    /** The broker cannot serve the partition. */
    record Unavailable(PartitionUnavailable cause) implements PartitionLocation {}
  }

  /** Looks up a partition using the current metadata and leadership. */
  PartitionLocation locate(RequestedPartition requested) {
    if (requested.topic().isPresent()
        && !authorization.allowsTopic(cluster.name(), requested.topic().get())) {
      return unavailable(UnavailableReason.FORBIDDEN);
    }
    Optional<Topic> maybeTopic = findTopic(requested);
    if (maybeTopic.isEmpty()) {
      return recheckMissing(requested);
    }
    Topic topic = maybeTopic.get();
    if (!authorization.allowsTopic(cluster.name(), topic.name())) {
      return unavailable(UnavailableReason.FORBIDDEN);
    }
    return topic.hasPartition(requested.partition())
        ? locate(requested, topic)
        : recheckMissing(requested);
  }

  /**
   * Blocks until the leadership of the local partitions is confirmed as of the given time, and
   * looks them up again. A partition whose leader is deposed or unconfirmed becomes unavailable.
   *
   * @param requested returns the partition at an index of {@code locations}
   * @param sinceNanos a time on the {@link System#nanoTime} scale
   */
  List<PartitionLocation> confirm(
      List<PartitionLocation> locations,
      IntFunction<RequestedPartition> requested,
      long sinceNanos) {
    if (!cluster.isMultiNode()) {
      return locations;
    }
    Set<DataGroup> groups = new HashSet<>();
    for (PartitionLocation location : locations) {
      if (location instanceof PartitionLocation.Local local && groups.add(local.group())) {
        var _ = local.group().tryLeaderReader(sinceNanos); // Starts them all, to run concurrently.
      }
    }
    groups.removeIf(group -> group.leaderReader(sinceNanos).isEmpty());
    List<PartitionLocation> confirmed = new ArrayList<>(locations);
    for (int i = 0; i < locations.size(); i++) {
      if (locations.get(i) instanceof PartitionLocation.Local before) {
        PartitionLocation current = locate(requested.apply(i));
        boolean isUnconfirmed =
            current instanceof PartitionLocation.Local local
                && (!groups.contains(local.group()) || local.epoch() != before.epoch());
        confirmed.set(i, isUnconfirmed ? unavailable(UnavailableReason.NOT_LEADER) : current);
      }
    }
    return confirmed;
  }

  private Optional<Topic> findTopic(RequestedPartition requested) {
    return requested.topicId().isPresent()
        ? cluster.view().topic(requested.topicId().get())
        : requested.topic().flatMap(name -> cluster.view().topic(name));
  }

  /**
   * Determines the error for a partition that is missing from the cached metadata. Checks again
   * after a read barrier, since the partition may have just been created.
   */
  private PartitionLocation recheckMissing(RequestedPartition requested) {
    if (!cluster.awaitCurrentView()) {
      return unavailable(UnavailableReason.NOT_LEADER);
    }
    Optional<Topic> maybeTopic = findTopic(requested);
    if (maybeTopic.isPresent()) {
      return unavailable(
          maybeTopic.get().hasPartition(requested.partition())
              ? UnavailableReason.NOT_LEADER
              : UnavailableReason.NO_SUCH_TOPIC);
    }
    return unavailable(
        requested.topicId().isPresent()
            ? UnavailableReason.NO_SUCH_TOPIC_ID
            : UnavailableReason.NO_SUCH_TOPIC);
  }

  private PartitionLocation locate(RequestedPartition requested, Topic topic) {
    DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(requested.partition()));
    Optional<Leadership> leader = cluster.advertisedLeader(group.number());
    if (leader.isEmpty()) {
      return unavailable(UnavailableReason.NOT_LEADER);
    }
    int epoch = (int) leader.get().term();
    int clientEpoch = requested.leaderEpoch().orElse(epoch);
    if (clientEpoch != epoch) {
      UnavailableReason reason =
          clientEpoch < epoch ? UnavailableReason.FENCED_EPOCH : UnavailableReason.UNKNOWN_EPOCH;
      return new PartitionLocation.Unavailable(new PartitionUnavailable(reason, leader));
    }
    LeaderReplica replica =
        leader.get().brokerId() == brokerId ? group.localLeader().orElse(null) : null;
    return replica != null
        ? new PartitionLocation.Local(
            new PartitionId(topic.id(), requested.partition()),
            group,
            replica,
            requested.readCommitted() ? replica.reader() : replica.uncommittedReader(),
            epoch)
        : new PartitionLocation.Unavailable(
            new PartitionUnavailable(UnavailableReason.NOT_LEADER, leader));
  }

  static PartitionLocation unavailable(UnavailableReason reason) {
    return new PartitionLocation.Unavailable(PartitionUnavailable.of(reason));
  }
}
