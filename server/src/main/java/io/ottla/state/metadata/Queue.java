package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A queue, which Kafka's clients know as a share group. Its events' states are in the data groups.
 * Immutable.
 *
 * @param id a queue that is created again under the same name gets another id
 * @param webhook present if the server itself is the worker
 */
public record Queue(
    @JsonProperty("id") UUID id,
    @JsonProperty("name") String name,
    @JsonProperty("sources") List<QueueSource> sources,
    @JsonProperty("settings") QueueSettings settings,
    @JsonProperty("webhook") Optional<Webhook> webhook) {
  public Queue {
    sources = List.copyOf(sources);
  }

  /**
   * A topic of a queue.
   *
   * @param id the name of the queue's states in the topic's partitions
   * @param topicId the topic that had the name when the queue got it
   * @param startOffsets where the queue begins in the partitions that this topic had then
   */
  public record QueueSource(
      @JsonProperty("id") long id,
      @JsonProperty("topic") String topic,
      @JsonProperty("topic_id") UUID topicId,
      @JsonProperty("start_offsets") List<Long> startOffsets) {
    /** Returns where the queue begins. Later partitions and topics begin at their first event. */
    public long startOffset(Topic now, int partition) {
      return now.id().equals(topicId) && partition < startOffsets.size()
          ? startOffsets.get(partition)
          : 0;
    }
  }

  /**
   * The settings of a queue.
   *
   * @param fromMs where the queue begins in a topic that it gets: a time, {@link #EARLIEST} or
   *     {@link #LATEST}
   */
  public record QueueSettings(
      @JsonProperty("from_ms") long fromMs,
      @JsonProperty("lease_ms") int leaseMs,
      @JsonProperty("max_deliveries") int maxDeliveries,
      @JsonProperty("ordered") boolean ordered,
      @JsonProperty("paused") boolean paused) {
    public static final long EARLIEST = -2;
    public static final long LATEST = -1;
    public static final int MIN_LEASE_MS = 1000;
    public static final int MAX_LEASE_MS = 43_200_000;
    public static final int MOST_DELIVERIES = 1000;

    public static QueueSettings usual(long fromMs) {
      return new QueueSettings(fromMs, 30_000, 5, false, false);
    }
  }

  public List<String> topics() {
    return sources.stream().map(QueueSource::topic).toList();
  }

  public Queue with(List<QueueSource> newSources) {
    return new Queue(id, name, newSources, settings, webhook);
  }

  public Queue with(QueueSettings newSettings) {
    return new Queue(id, name, sources, newSettings, webhook);
  }

  public Queue with(Webhook newWebhook) {
    return new Queue(id, name, sources, settings, Optional.of(newWebhook));
  }
}
