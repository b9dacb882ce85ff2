package io.ottla.client.producer;

import io.ottla.client.Stable;

/**
 * The metadata of an appended record. Immutable.
 *
 * @param topic the topic name
 * @param partition the partition number
 * @param offset the record's offset in the partition
 * @param timestamp the producer's timestamp, in epoch milliseconds. A topic with {@code
 *     log_append_time} stores the server's instead
 * @param repeated whether the record was a duplicate of one with the same id, possibly from a retry
 *     of this send. If so, the offset is that of the original
 */
@Stable
public record RecordMetadata(
    String topic, int partition, long offset, long timestamp, boolean repeated) {}
