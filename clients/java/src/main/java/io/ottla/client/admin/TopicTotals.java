package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * The size and the lag of a topic. Immutable.
 *
 * @param topicId the topic id
 * @param sizeBytes the size of one replica of each partition; null if a partition is unavailable
 * @param idBytes likewise for the event ids, which are not part of {@code sizeBytes}
 * @param lag the lag of its slowest consumer group, in events; null if none is known
 */
@Experimental
public record TopicTotals(
    String topicId, @Nullable Long sizeBytes, @Nullable Long idBytes, @Nullable Long lag) {
  static TopicTotals of(Fields fields) {
    return new TopicTotals(
        fields.text("topic_id"),
        fields.optionalNumber("size_bytes"),
        fields.optionalNumber("id_bytes"),
        fields.optionalNumber("lag"));
  }
}
