package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;

/**
 * An event that a schedule has published. Immutable.
 *
 * @param topic its topic
 * @param partition its partition
 * @param offset its offset
 * @param scheduledAt the time that it stands for, or the time of a manual run
 * @param missed the number of earlier times that it also stands for
 * @param json the JSON document that the server returned
 */
@Experimental
public record ScheduledEvent(
    String topic, int partition, long offset, Instant scheduledAt, long missed, String json) {
  static ScheduledEvent of(Fields fields) {
    return new ScheduledEvent(
        fields.text("topic"),
        fields.integer("partition"),
        fields.number("offset"),
        fields.instant("scheduled_at"),
        fields.number("missed"),
        fields.json());
  }
}
