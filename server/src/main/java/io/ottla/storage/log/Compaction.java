package io.ottla.storage.log;

import io.ottla.storage.record.Compression;

/**
 * A request for {@link PartitionLog#compact} to rewrite consecutive closed segments as one.
 * Immutable.
 *
 * @param firstBaseOffset the base offset of the first segment to rewrite
 * @param nextOffset the base offset of the segment after the last one to rewrite
 * @param compression the compression type of the new batches; does not affect record content
 * @param retained the offsets to retain, relative to {@code firstBaseOffset}
 */
public record Compaction(
    long firstBaseOffset, long nextOffset, Compression compression, RetainedOffsets retained) {}
