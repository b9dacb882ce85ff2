package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The configuration, state and event counts of a queue. Immutable.
 *
 * @param name the queue name, unique within its cluster
 * @param cluster the cluster name
 * @param owner the owner, such as {@code token:shop}
 * @param topics the topics that the queue reads
 * @param status the queue's health, such as {@code ok}, {@code failing} or {@code no_workers}; see
 *     {@code docs/jobs/managing-jobs.md}
 * @param filter the CEL expression that selects the queue's events; null for all
 * @param order {@code none}, {@code partition} or {@code key}
 * @param timeLimitMs the longest duration of one delivery, in milliseconds; 0 for no limit
 * @param leaseMs how long an event is leased to a worker, in milliseconds
 * @param maxDeliveries the number of failed deliveries after which an event is dead-lettered
 * @param retryBackoffMs the delay before an event's first retry, which doubles with each retry
 * @param retryBackoffMaxMs the longest delay before a retry
 * @param delivery the limits and priorities, and whether due jobs wait for them
 * @param ready the number of events that are due for their first delivery
 * @param inFlight the number of events that are leased to workers
 * @param scheduled the number of events that are not yet due
 * @param retrying the number of events that have failed and await redelivery
 * @param blocked the number of events that wait for an earlier event of their key, or for its turn
 * @param unscanned the number of events whose key and filter have not been examined yet
 * @param dead the number of dead-lettered events
 * @param expired the total of unfinished events and dead letters removed from their topic
 * @param dropped the total of dead letters evicted at the server's limit
 * @param discarded the total of unfinished events and dead letters that requests have given up
 * @param filterErrors the total of events that became dead letters because the filter failed on
 *     them
 * @param recentFailures the latest failure for each of the latest reasons, newest first
 * @param blockedBy the events that block partitions of an ordered queue
 * @param blockedKeys the keys with the most blocked events
 * @param json the JSON document that the server returned
 */
@Experimental
public record QueueDescription(
    String name,
    String cluster,
    String owner,
    List<String> topics,
    String status,
    @Nullable String filter,
    String order,
    long timeLimitMs,
    long leaseMs,
    int maxDeliveries,
    long retryBackoffMs,
    long retryBackoffMaxMs,
    Delivery delivery,
    long ready,
    long inFlight,
    long scheduled,
    long retrying,
    long blocked,
    long unscanned,
    long dead,
    long expired,
    long dropped,
    long discarded,
    long filterErrors,
    List<Failure> recentFailures,
    List<BlockingEvent> blockedBy,
    List<BlockedKey> blockedKeys,
    String json) {
  /**
   * The most deliveries in any period. Immutable.
   *
   * @param jobs the number of deliveries, including retries
   * @param perMs the period, in milliseconds
   */
  public record RateLimit(int jobs, long perMs) {
    static RateLimit of(Fields fields) {
      return new RateLimit(fields.integer("jobs"), fields.number("per_ms"));
    }
  }

  /**
   * The limits of a queue, and the order in which it serves its topics and keys. Immutable.
   *
   * @param rateLimit null for no limit
   * @param maxInFlight the most jobs that workers may hold at once; null for no limit
   * @param priorities by topic, without the default of 0. Higher ones are served first
   * @param fair whether keys take turns
   * @param maxPerKey the most jobs of one key in flight; null for no limit
   * @param throttledBy {@code rate_limit}, {@code max_in_flight} or {@code hold} while due jobs
   *     wait for that; otherwise null
   * @param heldUntil the end of the hold for which due jobs wait; otherwise null
   */
  public record Delivery(
      @Nullable RateLimit rateLimit,
      @Nullable Integer maxInFlight,
      Map<String, Integer> priorities,
      boolean fair,
      @Nullable Integer maxPerKey,
      @Nullable String throttledBy,
      @Nullable Instant heldUntil) {
    static Delivery of(Fields fields) {
      Map<String, Integer> priorities = new TreeMap<>();
      if (fields.has("priorities")) {
        Fields byTopic = fields.object("priorities");
        byTopic.members().keySet().forEach(topic -> priorities.put(topic, byTopic.integer(topic)));
      }
      return new Delivery(
          fields.has("rate_limit") ? RateLimit.of(fields.object("rate_limit")) : null,
          fields.optionalInteger("max_in_flight"),
          Collections.unmodifiableMap(priorities),
          fields.isTrue("fair"),
          fields.optionalInteger("max_per_key"),
          fields.optionalText("throttled_by"),
          fields.optionalInstant("held_until"));
    }
  }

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
          fields.instant("at"),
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
      return new BlockingEvent(
          fields.text("topic"),
          fields.integer("partition"),
          fields.number("offset"),
          fields.integer("deliveries"),
          fields.optionalInstant("due_at"));
    }
  }

  /**
   * A key whose events wait for an earlier one. Immutable.
   *
   * @param topic the topic name
   * @param partition the partition number
   * @param offset the offset of the key's first unfinished event
   * @param blocked the number of events that wait for it
   * @param key the key; null if it is not text, or the caller may not consume the topic
   * @param keyBase64 a key that is not UTF-8 or starts with a zero byte, in base64; otherwise null
   */
  public record BlockedKey(
      String topic,
      int partition,
      long offset,
      long blocked,
      @Nullable String key,
      @Nullable String keyBase64) {
    static BlockedKey of(Fields fields) {
      return new BlockedKey(
          fields.text("topic"),
          fields.integer("partition"),
          fields.number("offset"),
          fields.number("blocked"),
          fields.optionalText("key"),
          fields.optionalText("key_base64"));
    }
  }

  static QueueDescription of(Fields fields) {
    return new QueueDescription(
        fields.text("name"),
        fields.text("cluster"),
        fields.text("owner"),
        fields.texts("topics"),
        fields.text("status"),
        fields.optionalText("filter"),
        fields.text("order"),
        fields.number("time_limit_ms"),
        fields.number("lease_ms"),
        fields.integer("max_deliveries"),
        fields.number("retry_backoff_ms"),
        fields.number("retry_backoff_max_ms"),
        Delivery.of(fields),
        fields.number("ready"),
        fields.number("in_flight"),
        fields.number("scheduled"),
        fields.number("retrying"),
        fields.number("blocked"),
        fields.number("unscanned"),
        fields.number("dead"),
        fields.number("expired"),
        fields.number("dropped"),
        fields.count("discarded"),
        fields.count("filter_errors"),
        fields.objects("recent_failures", Failure::of),
        fields.objects("blocked_by", BlockingEvent::of),
        fields.objects("blocked_keys", BlockedKey::of),
        fields.json());
  }
}
