package io.ottla.service.monitoring;

import io.ottla.cluster.append.Accumulator.ProposalHistograms;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.maintenance.MaintenanceStats;
import io.ottla.cluster.runtime.BrokerState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The numbers of one cluster. Each is right for some moment during the reading. Immutable, except
 * for the histograms, which go on.
 *
 * @param topics all topics, the oldest first
 * @param lags the progress of all named consumer groups whose coordinator has a leader
 */
public record ClusterStats(
    String cluster,
    List<OfGroup> groups,
    List<OfReplica> replicas,
    List<OfBroker> brokers,
    List<OfTopic> topics,
    List<Lag> lags,
    MaintenanceStats upkeep) {

  /**
   * A replicated group: the metadata group, which has number 0, or a data group.
   *
   * @param hasLeader whether a leader accepts entries now, as far as this node knows
   * @param rounds the rounds of a data group; empty for the metadata group
   */
  public record OfGroup(int group, boolean hasLeader, Optional<ProposalHistograms> rounds) {}

  /**
   * A replica of a group on a broker.
   *
   * @param running whether the replica takes part; all numbers below count only then
   * @param leads whether the replica leads and accepts entries
   * @param lag the number of committed entries that the replica has not applied
   * @param stalled whether a part of the replica makes no progress
   * @param checkpointAge the age of its newest checkpoint; zero if nothing was applied since
   */
  public record OfReplica(
      int group,
      int broker,
      boolean running,
      boolean leads,
      long term,
      long committedIndex,
      long appliedIndex,
      long lag,
      boolean stalled,
      Duration checkpointAge) {}

  /**
   * A broker.
   *
   * @param dataDirectory the data directory that has the broker's directory
   * @param space the free space there; empty before the disk was first checked
   * @param rebuilds the rebuilds of replicas that have begun since the broker's start
   * @param rebuilding the replicas that are being rebuilt now
   */
  public record OfBroker(
      int broker,
      BrokerState state,
      Path dataDirectory,
      Optional<DiskSpaceMonitor.MeasuredSpace> space,
      long rebuilds,
      int rebuilding) {}

  /**
   * A topic.
   *
   * @param diskBytes the size of all segments of all replicas that are in this process
   */
  public record OfTopic(UUID id, String name, int partitions, long diskBytes) {}

  /**
   * The events of a topic that a consumer group has not committed.
   *
   * @param ageMs the age of the oldest one when it was last measured; empty if it is not known
   * @param idleMs the time since the group had an active member or committed
   */
  public record Lag(String group, String topic, long events, OptionalLong ageMs, long idleMs) {}
}
