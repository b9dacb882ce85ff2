package io.ottla.storage.log;

import io.ottla.storage.record.Compression;

/**
 * The order to {@link PartitionLog#compact} to rewrite a run of closed segments as one. Immutable.
 *
 * @param firstBaseOffset the base offset of the first segment of the run
 * @param nextOffset the base offset of the first segment behind the run
 * @param compression of the new batches; it changes no record
 * @param kept the records that stay, from {@code firstBaseOffset} on
 */
public record Compaction(
    long firstBaseOffset, long nextOffset, Compression compression, KeptOffsets kept) {}
