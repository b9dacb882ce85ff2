package io.ottla.storage.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/** Committed offsets of one consumer group, stored as one JSON line in a backup. Immutable. */
public record GroupCommits(
    @JsonProperty("group") String group, @JsonProperty("offsets") List<BackedUpCommit> offsets) {
  public GroupCommits {
    offsets = List.copyOf(offsets);
  }

  /**
   * The committed offset of one partition.
   *
   * @param offset the next offset to read; at most the partition's end offset in the backup
   * @param metadata the metadata supplied by the consumer, or an empty string
   */
  public record BackedUpCommit(
      @JsonProperty("topic") String topic,
      @JsonProperty("partition") int partition,
      @JsonProperty("offset") long offset,
      @JsonProperty("metadata") String metadata) {}
}
