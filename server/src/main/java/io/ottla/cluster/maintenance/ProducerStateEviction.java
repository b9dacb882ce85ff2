package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.partition.DataCommand.EvictSequences;
import io.ottla.state.producer.ProducerMemory;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts old sequence numbers from producer state under memory pressure. Not thread-safe.
 *
 * <p>Producers that have been idle for {@link #IDLE_THRESHOLD} are trimmed first. While {@link
 * ProducerMemory#isFull} is true, all producers are trimmed, and each sweep halves the number of
 * retained sequences. The state of a Kafka producer is too small to trim, so it is evicted entirely
 * after {@link #KAFKA_IDLE_TIMEOUT}.
 *
 * <p>Eviction is a replicated command, so all replicas evict the same sequences. It is submitted
 * only if the leader has something to evict. A retry of an evicted sequence is rejected instead of
 * duplicated.
 */
public final class ProducerStateEviction {
  /**
   * The time since a producer's last append to a partition after which its state there is trimmed
   * first.
   */
  static final Duration IDLE_THRESHOLD = Duration.ofMinutes(10);

  /**
   * The time after which an idle Kafka producer is evicted. It must exceed the time for which
   * clients retry a batch, two minutes by default, so that duplicates are still detected.
   */
  static final Duration KAFKA_IDLE_TIMEOUT = Duration.ofHours(1);

  /** The number of most recent sequences that are never evicted. */
  static final int MIN_RETAINED_SEQUENCES = 16;

  private static final Logger LOG = LoggerFactory.getLogger(ProducerStateEviction.class);
  private static final int MAX_RETAINED_SEQUENCES = 1024;

  private final ServingCluster cluster;
  private final ProducerMemory memory;
  private final InstantSource clock;
  private int retainedSequences = MAX_RETAINED_SEQUENCES;

  ProducerStateEviction(ServingCluster cluster, ProducerMemory memory, InstantSource clock) {
    this.cluster = cluster;
    this.memory = memory;
    this.clock = clock;
  }

  /** Evicts producer state if memory is low. Blocks while the commands are replicated. */
  public void sweep() {
    if (!memory.isUnderPressure()) {
      retainedSequences = MAX_RETAINED_SEQUENCES;
      return;
    }
    ProducerExpiry.expireKafkaProducers(cluster, KAFKA_IDLE_TIMEOUT);
    submit(new EvictSequences(clock.millis() - IDLE_THRESHOLD.toMillis(), MIN_RETAINED_SEQUENCES));
    if (memory.isFull()) {
      retainedSequences = Math.max(MIN_RETAINED_SEQUENCES, retainedSequences / 2);
      if (submit(new EvictSequences(Long.MAX_VALUE, retainedSequences))) {
        LOG.warn(
            "evicted producer state under memory pressure: cluster={} usedBytes={}"
                + " retainedSequences={}",
            cluster.name(),
            memory.usedBytes(),
            retainedSequences);
      }
    }
  }

  /**
   * Submits the command to each group whose local leader has state to evict. Returns whether any
   * did.
   */
  private boolean submit(EvictSequences command) {
    boolean submitted = false;
    for (DataGroup group : cluster.dataGroups()) {
      if (group.localLeader().filter(leader -> leader.wouldEvict(command)).isPresent()) {
        group.accumulator().submitAndAwait(List.of(command));
        submitted = true;
      }
    }
    return submitted;
  }
}
