package io.ottla.platform.metrics;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/**
 * Counts events and bytes per topic. Up to {@link #MAX_TOPICS} topics are tracked individually; the
 * rest share one set of counters. Thread-safe; counting is lock-free.
 */
public final class TopicTraffic {
  /** Maximum number of individually tracked topics. */
  public static final int MAX_TOPICS = 1_000;

  private final Map<UUID, TrafficCounts> topics = new ConcurrentHashMap<>();
  private final TrafficCounts others = new TrafficCounts();

  /** The counters of one topic, or the combined counters of several. Thread-safe. */
  public static final class TrafficCounts {
    private final LongAdder events = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    private TrafficCounts() {}

    private void add(long eventCount, long byteCount) {
      events.add(eventCount);
      bytes.add(byteCount);
    }

    /** The number of events. */
    public long events() {
      return events.sum();
    }

    /** The total uncompressed size of the events' keys, values and headers. */
    public long bytes() {
      return bytes.sum();
    }
  }

  /** Records traffic for a topic. */
  public void add(UUID topicId, long events, long bytes) {
    TrafficCounts counts = topics.get(topicId);
    (counts == null ? register(topicId) : counts).add(events, bytes);
  }

  private TrafficCounts register(UUID topicId) {
    return topics.size() < MAX_TOPICS
        ? topics.computeIfAbsent(topicId, _ -> new TrafficCounts())
        : others;
  }

  /** Removes the counters of deleted topics, which frees their slots for other topics. */
  public void retainTopics(Predicate<UUID> topicExists) {
    topics.keySet().removeIf(topicExists.negate());
  }

  /** Returns the counters by topic id. The map is a copy, but the counters in it are live. */
  public Map<UUID, TrafficCounts> topics() {
    return Map.copyOf(topics);
  }

  /** Returns the combined counters of all topics that are not tracked individually. */
  public TrafficCounts others() {
    return others;
  }
}
