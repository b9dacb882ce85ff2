package io.ottla.service.search;

/**
 * A range of offsets that a search skipped because their batches are corrupt. Immutable.
 *
 * @param fromOffset the start of the range, inclusive
 * @param nextOffset the end of the range, exclusive
 */
public record CorruptOffsetRange(int partition, long fromOffset, long nextOffset) {}
