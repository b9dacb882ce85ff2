package io.ottla.state.producer;

import java.util.Collection;

/**
 * The producers that a data group has forgotten. Only the group's apply thread changes the sets.
 *
 * @param http HTTP producers, from which the group appends nothing more
 * @param kafka Kafka producers, which are told that they are forgotten. They then begin a new epoch
 *     with the same id, and are appended again
 */
public record ForgottenProducers(ExpiredProducers http, ExpiredProducers kafka) {
  /**
   * The most ranges of Kafka producers. Each start of a program takes a new id, so the oldest
   * ranges are joined. An id between them that the group does not know then counts as forgotten,
   * too.
   */
  private static final int MOST_RANGES = 1_000;

  /** Creates empty sets. */
  public ForgottenProducers() {
    this(new ExpiredProducers(), new ExpiredProducers());
  }

  /** Adds Kafka producers. */
  public void addKafka(Collection<Long> ids) {
    ids.forEach(kafka::add);
    kafka.joinLowest(MOST_RANGES);
  }

  /** Returns a copy that later changes do not affect. */
  public ForgottenProducers copy() {
    return new ForgottenProducers(http.copy(), kafka.copy());
  }
}
