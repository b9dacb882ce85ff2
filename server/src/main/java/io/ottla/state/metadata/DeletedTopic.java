package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The last deleted topic of a name, as its cluster remembers it. Kafka's clients go on with what
 * they know of a name when another topic takes it. Immutable.
 *
 * @param firstGroup the data group of its partition 0
 * @param producersRegistered the number of producer ids that had been given until the deletion
 * @param index an index of the metadata group's journal, which tells the order of deletions
 */
record DeletedTopic(
    @JsonProperty("name") String name,
    @JsonProperty("first_group") int firstGroup,
    @JsonProperty("producers_registered") long producersRegistered,
    @JsonProperty("index") long index) {
  /** The most names that are remembered. Those of the oldest deletions are forgotten. */
  static final int MOST = 4_000;
}
