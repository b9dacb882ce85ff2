package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration, state and event counts of a queue. Immutable.
 *
 * @param name the queue name, unique within its cluster
 * @param cluster the cluster name
 * @param owner the owner, such as {@code token:shop}
 * @param topics the topics that the queue reads
 * @param state {@code paused}, {@code blocked} (see {@code blockedBy}) or {@code open}
 * @param leaseMs how long an event is leased to a worker, in milliseconds
 * @param maxDeliveries the number of failed deliveries after which an event is dead-lettered
 * @param retryBackoffMs the delay before an event's first retry, which doubles with each retry
 * @param retryBackoffMaxMs the longest delay before a retry
 * @param newEvents the number of events that are due for their first delivery
 * @param inFlight the number of events that are leased to workers
 * @param scheduled the number of events that are not yet due
 * @param retrying the number of events that have failed and await redelivery
 * @param dead the number of dead-lettered events
 * @param expired the total of unfinished events and dead letters removed from their topic
 * @param dropped the total of unfinished events and dead letters evicted at the server's limit
 * @param recentFailures the latest failure for each of the latest reasons, newest first
 * @param blockedBy the events that block partitions of an ordered queue
 * @param json the JSON document that the server returned
 */
public record QueueDescription(
    String name,
    String cluster,
    String owner,
    List<String> topics,
    String state,
    long leaseMs,
    int maxDeliveries,
    long retryBackoffMs,
    long retryBackoffMaxMs,
    long newEvents,
    long inFlight,
    long scheduled,
    long retrying,
    long dead,
    long expired,
    long dropped,
    List<Failure> recentFailures,
    List<BlockingEvent> blockedBy,
    String json) {
  /**
   * A failed delivery. Immutable.
   *
   * @param topic the event's topic
   * @param partition the event's partition
   * @param offset the event's offset
   * @param at when the failure was recorded
   * @param reason empty if the worker gave none
   */
  public record Failure(String topic, int partition, long offset, Instant at, String reason) {
    static Failure of(Fields fields) {
      return new Failure(
          fields.text("topic"),
          fields.integer("partition"),
          fields.number("offset"),
          Instant.parse(fields.text("at")),
          fields.text("reason"));
    }
  }

  /**
   * A failed or scheduled event that later events of its partition must wait for. Immutable.
   *
   * @param topic the event's topic
   * @param partition the event's partition
   * @param offset the event's offset
   * @param deliveries the number of deliveries so far
   * @param dueAt the time of the next delivery; null if the event is due or in flight
   */
  public record BlockingEvent(
      String topic, int partition, long offset, int deliveries, @Nullable Instant dueAt) {
    static BlockingEvent of(Fields fields) {
      String dueAt = fields.optionalText("due_at");
      return new BlockingEvent(
          fields.text("topic"),
          fields.integer("partition"),
          fields.number("offset"),
          fields.integer("deliveries"),
          dueAt == null ? null : Instant.parse(dueAt));
    }
  }

  static QueueDescription of(Fields fields) {
    List<BlockingEvent> blockedBy = fields.objects("blocked_by", BlockingEvent::of);
    return new QueueDescription(
        fields.text("name"),
        fields.text("cluster"),
        fields.text("owner"),
        fields.texts("topics"),
        fields.flag("paused") ? "paused" : blockedBy.isEmpty() ? "open" : "blocked",
        fields.number("lease_ms"),
        fields.integer("max_deliveries"),
        fields.number("retry_backoff_ms"),
        fields.number("retry_backoff_max_ms"),
        fields.number("new"),
        fields.number("in_flight"),
        fields.number("scheduled"),
        fields.number("retrying"),
        fields.number("dead"),
        fields.number("expired"),
        fields.number("dropped"),
        fields.objects("recent_failures", Failure::of),
        blockedBy,
        fields.json());
  }
}
