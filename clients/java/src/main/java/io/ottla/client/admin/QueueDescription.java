package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The configuration, state and event counts of a queue. Immutable.
 *
 * @param name the queue name, unique within its cluster
 * @param cluster the cluster name
 * @param owner the owner, such as {@code token:shop}
 * @param topics the topics that the queue reads
 * @param state {@code paused}, {@code failing} or {@code open}
 * @param leaseMs how long an event is leased to a worker, in milliseconds
 * @param maxDeliveries the number of failed deliveries after which an event is dead-lettered
 * @param retryBackoffMs the delay before an event's first retry, which doubles with each retry
 * @param retryBackoffMaxMs the longest delay before a retry
 * @param newEvents the number of events that have never been delivered
 * @param inFlight the number of events that are leased to workers
 * @param waiting the number of events that are delayed or awaiting redelivery
 * @param dead the number of dead-lettered events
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
    long waiting,
    long dead,
    String json) {
  static QueueDescription of(Fields fields) {
    return new QueueDescription(
        fields.text("name"),
        fields.text("cluster"),
        fields.text("owner"),
        fields.texts("topics"),
        fields.flag("paused") ? "paused" : fields.flag("failing") ? "failing" : "open",
        fields.number("lease_ms"),
        fields.integer("max_deliveries"),
        fields.number("retry_backoff_ms"),
        fields.number("retry_backoff_max_ms"),
        fields.number("new"),
        fields.number("in_flight"),
        fields.number("waiting"),
        fields.number("dead"),
        fields.json());
  }
}
