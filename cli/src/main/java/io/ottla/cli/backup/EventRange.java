package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;

/**
 * Consecutive offsets of a partition. Immutable.
 *
 * @param topic the topic name
 * @param partition the partition number
 * @param firstOffset the first offset
 * @param lastOffset the last offset, inclusive
 */
record EventRange(String topic, int partition, long firstOffset, long lastOffset) {
  static EventRange of(Fields fields) {
    return new EventRange(
        fields.text("topic"),
        Math.toIntExact(fields.number("partition")),
        fields.number("first_offset"),
        fields.number("last_offset"));
  }
}
