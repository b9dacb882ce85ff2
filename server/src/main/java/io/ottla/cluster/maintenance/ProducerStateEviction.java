package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.limit.StateKind;
import io.ottla.state.producer.SequenceWindow;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * Evicts the state of idle producers from data groups that use more than half of their limit.
 * Thread-safe.
 *
 * <p>HTTP producers that have been idle for {@link #IDLE_THRESHOLD} keep only their latest sequence
 * numbers. The state of a Kafka producer is too small to trim, so it is evicted entirely after
 * {@link #KAFKA_IDLE_TIMEOUT}.
 *
 * <p>Eviction is a replicated command, so all replicas evict the same sequences. It is submitted
 * only if the leader has something to evict. A retry of an evicted sequence is rejected instead of
 * duplicated.
 */
public final class ProducerStateEviction {
  /**
   * The time since a producer's last append to a partition after which its state there is trimmed.
   */
  static final Duration IDLE_THRESHOLD = Duration.ofMinutes(10);

  /**
   * The time after which an idle Kafka producer is evicted. It must exceed the time for which
   * clients retry a batch, two minutes by default, so that duplicates are still detected.
   */
  static final Duration KAFKA_IDLE_TIMEOUT = Duration.ofHours(1);

  private final ServingCluster cluster;
  private final InstantSource clock;

  ProducerStateEviction(ServingCluster cluster, InstantSource clock) {
    this.cluster = cluster;
    this.clock = clock;
  }

  /** Checks the data groups with a local leader. Blocks while the commands are replicated. */
  public void sweep() {
    for (DataGroup group : cluster.dataGroups()) {
      group.localLeader().ifPresent(leader -> sweep(group, leader));
    }
  }

  private void sweep(DataGroup group, LeaderReplica leader) {
    if (leader.producerUsage(StateKind.KAFKA_PRODUCER_STATE).exceedsHalf()) {
      ProducerExpiry.expireKafkaProducers(group, cluster.clock(), KAFKA_IDLE_TIMEOUT);
    }
    var evict =
        new EvictSequences(
            clock.millis() - IDLE_THRESHOLD.toMillis(), SequenceWindow.MIN_SEQUENCES);
    if (leader.producerUsage(StateKind.HTTP_PRODUCER_STATE).exceedsHalf()
        && leader.wouldEvict(evict)) {
      group.accumulator().submitAndAwait(List.of(evict));
    }
  }
}
