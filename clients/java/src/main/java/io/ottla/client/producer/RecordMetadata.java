package io.ottla.client.producer;

/**
 * The place and the time of an appended record. Immutable.
 *
 * @param topic the topic's name
 * @param partition the partition's number
 * @param offset the record's number in its partition
 * @param timestamp the time with which the record was sent, in milliseconds since 1970. A topic
 *     with {@code log_append_time} stores another one
 * @param repeated whether the partition already had a record of this id, perhaps from a retry of
 *     this send. The offset is then that of the first record
 */
public record RecordMetadata(
    String topic, int partition, long offset, long timestamp, boolean repeated) {}
