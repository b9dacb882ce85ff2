package io.ottla.service.search;

/**
 * Offsets of a partition that a search passed over, because their batches are damaged. Immutable.
 *
 * @param fromOffset the first of them
 * @param nextOffset the offset behind the last of them
 */
public record DamagedOffsets(int partition, long fromOffset, long nextOffset) {}
