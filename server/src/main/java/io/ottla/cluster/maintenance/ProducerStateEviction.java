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
 * Has data groups forget older sequences while the memory for them is short. This first affects
 * producers that were idle for {@link #IDLE}. While {@link ProducerMemory#isFull} holds, it affects
 * all producers, and each sweep keeps half as many sequences as the one before. Of Kafka producers
 * little is remembered, so those that were idle for {@link #KAFKA_IDLE} are forgotten as a whole.
 * Used by one thread at a time.
 *
 * <p>The command is an entry of the group's log, so all replicas forget the same sequences. No
 * entry is written while the leader has nothing to forget. A retry of a forgotten sequence is
 * refused, and never appended twice.
 */
public final class ProducerStateEviction {
  /** The time without a batch to a partition after which a producer is shortened first. */
  static final Duration IDLE = Duration.ofMinutes(10);

  /**
   * The time after which an idle Kafka producer is forgotten. Clients repeat a batch for two
   * minutes unless told otherwise, and a repetition must still be recognized.
   */
  static final Duration KAFKA_IDLE = Duration.ofHours(1);

  /** The number of latest sequences that always stay. */
  static final int LEAST_KEPT = 16;

  private static final Logger LOG = LoggerFactory.getLogger(ProducerStateEviction.class);
  private static final int ALL_KEPT = 1024;

  private final ServingCluster cluster;
  private final ProducerMemory memory;
  private final InstantSource clock;
  private int keep = ALL_KEPT;

  ProducerStateEviction(ServingCluster cluster, ProducerMemory memory, InstantSource clock) {
    this.cluster = cluster;
    this.memory = memory;
    this.clock = clock;
  }

  /** Checks the memory once, and has sequences forgotten if it is short. */
  public void sweep() {
    if (!memory.isUnderPressure()) {
      keep = ALL_KEPT;
      return;
    }
    ProducerExpiry.forgetKafkaProducers(cluster, KAFKA_IDLE);
    submit(new EvictSequences(clock.millis() - IDLE.toMillis(), LEAST_KEPT));
    if (memory.isFull()) {
      keep = Math.max(LEAST_KEPT, keep / 2);
      if (submit(new EvictSequences(Long.MAX_VALUE, keep))) {
        LOG.warn(
            "memory for producers was short: cluster={} heldBytes={} sequencesKept={}",
            cluster.name(),
            memory.usedBytes(),
            keep);
      }
    }
  }

  /**
   * Submits the command to the groups whose leader would forget something. Returns whether there
   * was such a group.
   */
  private boolean submit(EvictSequences command) {
    boolean any = false;
    for (DataGroup group : cluster.dataGroups()) {
      if (group.ledHere().filter(led -> led.wouldEvict(command)).isPresent()) {
        group.accumulator().submitAndAwait(List.of(command));
        any = true;
      }
    }
    return any;
  }
}
