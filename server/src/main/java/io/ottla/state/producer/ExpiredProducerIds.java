package io.ottla.state.producer;

import io.ottla.state.metadata.OwnedProducerIds;
import java.util.Collection;

/**
 * The ids of the producers whose state a data group has expired. Modified only by the group's apply
 * thread.
 *
 * @param http expired HTTP producers, whose appends are rejected permanently
 * @param kafka the {@linkplain OwnedProducerIds#serial serial numbers} of expired Kafka producers,
 *     which receive an error and can then resume with the same id and a new epoch
 */
public record ExpiredProducerIds(ProducerIdSet http, ProducerIdSet kafka) {
  /**
   * The maximum number of id ranges for Kafka producers. Each client restart allocates a new id, so
   * the oldest ranges are merged to bound the set. An unknown id between merged ranges is then also
   * treated as expired.
   */
  private static final int MAX_RANGES = 1_000;

  /** Creates empty sets. */
  public ExpiredProducerIds() {
    this(new ProducerIdSet(), new ProducerIdSet());
  }

  /** Marks Kafka producers as expired. */
  public void addKafka(Collection<Long> ids) {
    ids.forEach(id -> kafka.add(OwnedProducerIds.serial(id)));
    kafka.mergeLowestRanges(MAX_RANGES);
  }

  /** Returns a deep copy. */
  public ExpiredProducerIds copy() {
    return new ExpiredProducerIds(http.copy(), kafka.copy());
  }
}
