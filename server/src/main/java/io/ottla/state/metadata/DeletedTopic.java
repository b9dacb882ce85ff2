package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A tombstone for the most recently deleted topic with a given name. It is needed because Kafka
 * clients keep their leader epochs and sequence numbers when a topic is recreated under the same
 * name. Immutable.
 *
 * @param firstGroup the data group that held partition 0
 * @param producersRegistered the number of producer ids allocated at the time of the deletion
 * @param index an index in the metadata group's journal, used to order deletions
 */
public record DeletedTopic(
    @JsonProperty("name") String name,
    @JsonProperty("first_group") int firstGroup,
    @JsonProperty("producers_registered") long producersRegistered,
    @JsonProperty("index") long index) {
  /** The maximum number of tombstones. The oldest is evicted first. */
  static final int MAX_TRACKED_NAMES = 4_000;
}
