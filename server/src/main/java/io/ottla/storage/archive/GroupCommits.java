package io.ottla.storage.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/** The committed offsets of one consumer group, which are a line of a backup. Immutable. */
public record GroupCommits(
    @JsonProperty("group") String group, @JsonProperty("offsets") List<BackedUpCommit> offsets) {
  public GroupCommits {
    offsets = List.copyOf(offsets);
  }

  /**
   * A commit.
   *
   * @param offset the next offset to read, at most the partition's end in the backup
   * @param metadata the reader's own text; empty if there is none
   */
  public record BackedUpCommit(
      @JsonProperty("topic") String topic,
      @JsonProperty("partition") int partition,
      @JsonProperty("offset") long offset,
      @JsonProperty("metadata") String metadata) {}
}
