package io.ottla.state.group.cursor;

import io.ottla.state.group.model.TopicPartition;
import java.util.Map;
import java.util.Set;

/**
 * What a consumer read to reach a cursor. A transaction uses it to detect input that is already
 * committed. Immutable.
 *
 * @param spans for each partition with events in the cursor's response, the distance from the first
 *     event's offset to the cursor's position. Empty for the cursor of an individual event
 * @param replayed the partitions that the consumer has read from below their committed offset, in
 *     this response or in any that led to it since the last seek
 */
public record CursorInput(Map<TopicPartition, Long> spans, Set<TopicPartition> replayed) {
  /** The input of a cursor that no events led to. */
  public static final CursorInput NONE = new CursorInput(Map.of(), Set.of());

  public CursorInput {
    spans = Map.copyOf(spans);
    replayed = Set.copyOf(replayed);
  }
}
