package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.collect.ImmutableSortedMap;
import com.google.common.collect.Maps;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Until when workers have suspended the deliveries of a queue. Any but {@link #NONE} requires
 * feature level 2. Immutable.
 *
 * @param endsMs the guarded times, by topic name or {@link #ALL_TOPICS}. They may have passed
 */
public record Holds(@JsonProperty("ends_ms") Map<String, Long> endsMs) {
  public static final Holds NONE = new Holds(Map.of());

  /** Stands for the present and future topics of the queue, and is no valid name. */
  public static final String ALL_TOPICS = "*";

  public Holds {
    endsMs = ImmutableSortedMap.copyOf(endsMs);
  }

  /** Returns the guarded time at which the hold on a topic ends, or 0 if it has none. */
  public long endMs(String topic) {
    return Math.max(endsMs.getOrDefault(ALL_TOPICS, 0L), endsMs.getOrDefault(topic, 0L));
  }

  /**
   * Returns a copy that holds some topics at least until a time, without the holds that are over.
   */
  public Holds plus(List<String> topics, long endMs, long nowMs) {
    Map<String, Long> merged = new HashMap<>(Maps.filterValues(endsMs, end -> end > nowMs));
    topics.forEach(topic -> merged.merge(topic, endMs, Math::max));
    return new Holds(merged);
  }
}
