package io.ottla.platform.metrics;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/**
 * Counts events and their bytes by topic. At most {@link #MOST_TOPICS} topics have counts of their
 * own; all others share one. Thread-safe; counting takes no lock.
 */
public final class TopicTraffic {
  /** The largest number of topics that have counts of their own. */
  public static final int MOST_TOPICS = 1_000;

  private final Map<UUID, TrafficCounts> topics = new ConcurrentHashMap<>();
  private final TrafficCounts others = new TrafficCounts();

  /** The counts of one topic, or of several together. Thread-safe. */
  public static final class TrafficCounts {
    private final LongAdder events = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    private TrafficCounts() {}

    private void add(long moreEvents, long moreBytes) {
      events.add(moreEvents);
      bytes.add(moreBytes);
    }

    /** The number of events. */
    public long events() {
      return events.sum();
    }

    /** The number of bytes of the events' keys, values and headers, uncompressed. */
    public long bytes() {
      return bytes.sum();
    }
  }

  /** Adds events of a topic. */
  public void add(UUID topicId, long events, long bytes) {
    TrafficCounts counts = topics.get(topicId);
    (counts == null ? begin(topicId) : counts).add(events, bytes);
  }

  private TrafficCounts begin(UUID topicId) {
    return topics.size() < MOST_TOPICS
        ? topics.computeIfAbsent(topicId, _ -> new TrafficCounts())
        : others;
  }

  /** Forgets the counts of all topics but these. Another topic may then have counts of its own. */
  public void keepOnly(Predicate<UUID> topicExists) {
    topics.keySet().removeIf(topicExists.negate());
  }

  /** Returns the counts by topic. The counts go on, but no topic is added. */
  public Map<UUID, TrafficCounts> topics() {
    return Map.copyOf(topics);
  }

  /** Returns the counts of all topics that have none of their own. */
  public TrafficCounts others() {
    return others;
  }
}
