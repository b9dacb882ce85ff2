package io.ottla.service.monitoring;

import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.maintenance.MaintenanceStats;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.append.Accumulator.ProposalHistograms;
import io.ottla.state.limit.StateKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Statistics of one cluster. This is not an atomic snapshot: each value was accurate at some point
 * during collection. Immutable, except for the histograms, which are live.
 *
 * @param topics all topics, oldest first
 * @param lags the lag of each named consumer group whose coordinator has a local leader
 */
public record ClusterStats(
    String cluster,
    List<GroupStats> groups,
    List<ReplicaStats> replicas,
    List<BrokerStats> brokers,
    List<TopicStats> topics,
    List<Lag> lags,
    MaintenanceStats maintenance,
    LimitStats limits,
    CopyStats copies) {

  /**
   * Totals of the rebuilds and reassignments to this process, since it started.
   *
   * @param fetchedBytes the bytes read from other brokers
   * @param reusedBytes the bytes that were already on the local disk
   */
  public record CopyStats(long fetchedBytes, long reusedBytes) {}

  /**
   * Statistics of the limits on replicated state.
   *
   * @param usage the usage of the metadata, and of the data groups with a local leader
   * @param rejections the number of requests that this node has rejected, for every kind
   */
  public record LimitStats(
      List<DescribeLimits.GroupUsage> usage, Map<StateKind, Long> rejections) {}

  /**
   * Statistics of a Raft group: the metadata group (number 0) or a data group.
   *
   * @param hasLeader whether, in this node's view, a leader is accepting entries
   * @param proposals the proposal histograms of a data group; empty for the metadata group
   */
  public record GroupStats(int group, boolean hasLeader, Optional<ProposalHistograms> proposals) {}

  /**
   * Statistics of one replica of a Raft group.
   *
   * @param running whether the replica is running; the remaining values are meaningful only if it
   *     is
   * @param isLeader whether the replica is the leader and is accepting entries
   * @param lag the number of committed entries that the replica has not applied
   * @param stalled whether a component of the replica has stopped making progress
   * @param checkpointOverdue by how much the next checkpoint is late, or zero
   */
  public record ReplicaStats(
      int group,
      int broker,
      boolean running,
      boolean isLeader,
      long term,
      long committedIndex,
      long appliedIndex,
      long lag,
      boolean stalled,
      Duration checkpointOverdue) {}

  /**
   * Statistics of a broker.
   *
   * @param dataDirectory the data directory that contains the broker directory
   * @param space the free disk space; empty before the first measurement
   * @param rebuilds the number of replica rebuilds begun since the broker started
   * @param rebuilding the number of replica rebuilds in progress
   * @param rebuildsWaitingForSpace the number of those that are stopped at the disk reserve
   * @param journalOverdue by how much the oldest journal entry has exceeded the erasure deadline
   */
  public record BrokerStats(
      int broker,
      BrokerState state,
      Path dataDirectory,
      Optional<DiskSpaceMonitor.MeasuredSpace> space,
      long rebuilds,
      int rebuilding,
      int rebuildsWaitingForSpace,
      Duration journalOverdue) {}

  /**
   * Statistics of a topic.
   *
   * @param diskBytes the total segment size of all replicas in this process
   */
  public record TopicStats(UUID id, String name, int partitions, long diskBytes) {}

  /**
   * The lag of a consumer group in one topic.
   *
   * @param events the number of events after the committed offsets
   * @param ageMs the age of the oldest of these events at the last measurement; empty if unknown
   * @param idleMs the time since the group last had an active member or committed an offset
   */
  public record Lag(String group, String topic, long events, OptionalLong ageMs, long idleMs) {}
}
