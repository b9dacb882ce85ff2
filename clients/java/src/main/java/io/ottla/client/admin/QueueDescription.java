package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * A queue, with the numbers of its events. Immutable.
 *
 * @param name the queue's name, unique in its cluster
 * @param cluster the cluster's name
 * @param topics the topics that it works off
 * @param state {@code paused}, {@code failing} or {@code open}
 * @param leaseMs the time for which a worker has an event
 * @param maxDeliveries the number of failed deliveries after which an event is dead
 * @param newEvents the events that no worker has had
 * @param inFlight the events that workers have
 * @param waiting the events that are delayed, or will come again
 * @param dead the dead letters
 * @param json the server's own document
 */
public record QueueDescription(
    String name,
    String cluster,
    List<String> topics,
    String state,
    long leaseMs,
    int maxDeliveries,
    long newEvents,
    long inFlight,
    long waiting,
    long dead,
    String json) {
  static QueueDescription of(Fields fields) {
    return new QueueDescription(
        fields.text("name"),
        fields.text("cluster"),
        fields.texts("topics"),
        fields.flag("paused") ? "paused" : fields.flag("failing") ? "failing" : "open",
        fields.number("lease_ms"),
        fields.integer("max_deliveries"),
        fields.number("new"),
        fields.number("in_flight"),
        fields.number("waiting"),
        fields.number("dead"),
        fields.json());
  }
}
