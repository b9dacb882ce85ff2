package io.ottla.storage.segment;

/**
 * The place of a record and its time. Immutable.
 *
 * @param timestampMs the record's own time, milliseconds since the epoch
 */
public record TimedOffset(long offset, long timestampMs) {}
