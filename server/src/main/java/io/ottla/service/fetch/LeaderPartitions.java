package io.ottla.service.fetch;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.fetch.PartitionUnavailable.AbsenceReason;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import java.util.Optional;

/**
 * Finds partitions for clients that ask one broker, and answers only for what that broker leads.
 * Immutable.
 *
 * @param brokerId the number of the broker that was asked
 * @param permit what the caller may do
 */
record LeaderPartitions(ServingCluster cluster, int brokerId, AuthorizationContext permit) {
  /** The place where a partition is served. */
  sealed interface PartitionLead {
    /**
     * The broker leads the partition.
     *
     * @param epoch the leader's epoch
     */
    record Here(PartitionId id, LeaderReplica led, PartitionReader reader, int epoch)
        implements PartitionLead {}

    /** The broker does not answer for the partition. */
    record Elsewhere(PartitionUnavailable absence) implements PartitionLead {}
  }

  /** Finds a partition as things are now. */
  PartitionLead find(RequestedPartition asked) {
    if (asked.topic().isPresent() && !permit.allowsTopic(cluster.name(), asked.topic().get())) {
      return elsewhere(AbsenceReason.FORBIDDEN);
    }
    Optional<Topic> found = topic(asked);
    if (found.isEmpty()) {
      return missing(asked);
    }
    Topic topic = found.get();
    if (!permit.allowsTopic(cluster.name(), topic.name())) {
      return elsewhere(AbsenceReason.FORBIDDEN);
    }
    return topic.hasPartition(asked.partition()) ? find(asked, topic) : missing(asked);
  }

  private Optional<Topic> topic(RequestedPartition asked) {
    return asked.topicId().isPresent()
        ? cluster.view().topic(asked.topicId().get())
        : asked.topic().flatMap(name -> cluster.view().topic(name));
  }

  /** Answers for a partition that was not in the view, which may have got it in the meantime. */
  private PartitionLead missing(RequestedPartition asked) {
    if (!cluster.awaitCurrentView()) {
      return elsewhere(AbsenceReason.NOT_LEADER);
    }
    Optional<Topic> found = topic(asked);
    if (found.isPresent()) {
      return elsewhere(
          found.get().hasPartition(asked.partition())
              ? AbsenceReason.NOT_LEADER
              : AbsenceReason.NO_SUCH_TOPIC);
    }
    return elsewhere(
        asked.topicId().isPresent() ? AbsenceReason.NO_SUCH_TOPIC_ID : AbsenceReason.NO_SUCH_TOPIC);
  }

  private PartitionLead find(RequestedPartition asked, Topic topic) {
    DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(asked.partition()));
    Optional<Leadership> leader = cluster.advertisedLeader(group.number());
    if (leader.isEmpty()) {
      return elsewhere(AbsenceReason.NOT_LEADER);
    }
    int epoch = (int) leader.get().term();
    int knownEpoch = asked.leaderEpoch().orElse(epoch);
    if (knownEpoch != epoch) {
      AbsenceReason reason =
          knownEpoch < epoch ? AbsenceReason.OLD_EPOCH : AbsenceReason.UNKNOWN_EPOCH;
      return new PartitionLead.Elsewhere(new PartitionUnavailable(reason, leader));
    }
    LeaderReplica led =
        leader.get().brokerId() == brokerId ? group.localLeader().orElse(null) : null;
    return led != null
        ? new PartitionLead.Here(
            new PartitionId(topic.id(), asked.partition()),
            led,
            asked.readsCommitted() ? led.reader() : led.uncommittedReader(),
            epoch)
        : new PartitionLead.Elsewhere(new PartitionUnavailable(AbsenceReason.NOT_LEADER, leader));
  }

  private static PartitionLead elsewhere(AbsenceReason reason) {
    return new PartitionLead.Elsewhere(PartitionUnavailable.of(reason));
  }
}
