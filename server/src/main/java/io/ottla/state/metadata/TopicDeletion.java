package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * What the deletion of a topic has removed. A restore uses it to find the last restore point that
 * had the topic, and to count what that lacks. It is kept until a restore has brought all events
 * back under the same name, or until it is evicted. Immutable.
 *
 * @param deletedAtMs by the wall clock, in epoch milliseconds
 * @param guardedDeletedAtMs the same moment by the guarded clock, which orders restore points
 * @param endOffsets the final end offset (exclusive) of each partition. Empty if they are unknown,
 *     in which case {@code expiredBySource} may be incomplete too
 * @param expiredBySource the unfinished jobs and dead letters that are still missing, by the id of
 *     each {@link Queue.QueueSource} that had any at the deletion
 */
public record TopicDeletion(
    @JsonProperty("topic_id") UUID topicId,
    @JsonProperty("name") String name,
    @JsonProperty("deleted_at_ms") long deletedAtMs,
    @JsonProperty("guarded_deleted_at_ms") long guardedDeletedAtMs,
    @JsonProperty("end_offsets") List<Long> endOffsets,
    @JsonProperty("expired_by_source") Map<Long, Long> expiredBySource) {
  /**
   * The limit on the total {@link #weight} of a cluster's deletions. The oldest is evicted first.
   */
  static final int MAX_TOTAL_WEIGHT = 64_000;

  private static final int FIXED_WEIGHT = 13;

  public TopicDeletion {
    endOffsets = List.copyOf(endOffsets);
    expiredBySource = Collections.unmodifiableMap(new TreeMap<>(expiredBySource));
  }

  /** Returns about how many numbers have the same size in memory. */
  int weight() {
    return FIXED_WEIGHT + endOffsets.size() + 3 * expiredBySource.size();
  }

  TopicDeletion withExpired(Map<Long, Long> bySource) {
    return new TopicDeletion(topicId, name, deletedAtMs, guardedDeletedAtMs, endOffsets, bySource);
  }
}
