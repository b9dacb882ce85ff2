package io.ottla.storage.topic;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.UUID;

/**
 * A topic whose events were copied by a backup. Its id remains part of the uids of those events.
 * Immutable.
 *
 * @param topicId the id of the topic that was backed up
 * @param endOffsets the end offset (exclusive) of each partition in the backup, indexed by
 *     partition number
 */
public record TopicOrigin(
    @JsonProperty("topic_id") UUID topicId, @JsonProperty("end_offsets") List<Long> endOffsets) {
  public TopicOrigin {
    endOffsets = List.copyOf(endOffsets);
  }

  /** Returns a partition's end offset in the backup, or 0 if the partition was added later. */
  public long endOffset(int partition) {
    return partition < endOffsets.size() ? endOffsets.get(partition) : 0;
  }
}
