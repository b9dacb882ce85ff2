package io.ottla.state.producer;

import io.ottla.state.metadata.OwnedProducerIds;
import java.util.Collection;

/**
 * The ids of the producers whose state a data group has expired. Modified only by the group's apply
 * thread.
 *
 * @param http expired HTTP producers, whose appends are rejected
 * @param kafka the {@linkplain OwnedProducerIds#serial serial numbers} of expired Kafka producers,
 *     which receive an error and can then resume with the same id and a new epoch
 */
public record ExpiredProducerIds(ProducerIdSet http, ProducerIdSet kafka) {
  /** The number of id ranges that each set keeps. Each client restart can add one. */
  private static final int MAX_RANGES = 1_000;

  /** Creates empty sets. */
  public ExpiredProducerIds() {
    this(new ProducerIdSet(), new ProducerIdSet());
  }

  /**
   * Marks HTTP producers as expired, and forgets the lowest of the earlier ones beyond {@link
   * #MAX_RANGES}. The metadata rejects those, so they only had to outlast the appends in flight.
   */
  public void addHttp(Collection<Long> ids) {
    http.removeLowestRanges(MAX_RANGES);
    ids.forEach(http::add);
  }

  /**
   * Marks Kafka producers as expired. The lowest ranges beyond {@link #MAX_RANGES} are merged, so
   * an unknown id between them also counts as expired.
   */
  public void addKafka(Collection<Long> ids) {
    ids.forEach(id -> kafka.add(OwnedProducerIds.serial(id)));
    kafka.mergeLowestRanges(MAX_RANGES);
  }

  /** Returns a deep copy. */
  public ExpiredProducerIds copy() {
    return new ExpiredProducerIds(http.copy(), kafka.copy());
  }
}
