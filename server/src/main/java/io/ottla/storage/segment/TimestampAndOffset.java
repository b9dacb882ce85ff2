package io.ottla.storage.segment;

/**
 * The offset and timestamp of a record. Immutable.
 *
 * @param timestampMs the record timestamp, in milliseconds since the epoch
 */
public record TimestampAndOffset(long offset, long timestampMs) {}
