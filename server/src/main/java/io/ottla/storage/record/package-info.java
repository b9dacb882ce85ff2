/**
 * Builds, compresses, validates and decodes record batches in the Kafka v2 format. Used on both the
 * write and the read path. This package opens no files, except that codecs load native libraries.
 * Builders are not thread-safe. {@link io.ottla.storage.record.DecodedSize} states the limits of a
 * batch, and {@link io.ottla.storage.record.BatchPart} those of what a reader holds.
 *
 * <h2>Memory of decoded batches</h2>
 *
 * <p>A few kilobytes of compressed records can describe gigabytes of objects.
 *
 * <ul>
 *   <li>The decoded size of a batch is at most 32 MiB: its uncompressed records, plus 48 bytes per
 *       record and 16 per header. A record has at most 10,000 headers. Beyond that, a new batch is
 *       rejected, a restore of topics fails with {@code damaged_backup}, and a stored batch counts
 *       as corrupt.
 *   <li>The uncompressed records of a new batch have at most 32 MiB, or 2 MiB in the small profile.
 *       A stored batch that exceeds the pool for decoding minus 8 MiB is decompressed through a
 *       buffer of that size, again for each part. Only a larger Snappy block, a Zstandard window
 *       above 128 MiB or a corrupt batch exceeds the pool.
 *   <li>A reader holds 4 MiB of records at a time, including their objects, or one record.
 *   <li>Decompressing to more than 4 MiB reserves 40 MiB, or the whole pool. Producers, background
 *       tasks and searches wait for that. Other readers drop their batch, except a few, wait up to
 *       5 s, and then fail with a retriable error.
 *   <li>{@code HeldBatches} divides the batches outside the pool, of which there are 9 with the
 *       smallest heap and 46 with the default. A thread waits for one, and a job listing fails with
 *       {@code 503 overloaded} after 30 s.
 * </ul>
 *
 * <p>No codec allocates what a header declares: zstd writes into the output without a window, and
 * blocks of LZ4 and Snappy are bounded by their compressed size.
 */
@NullMarked
package io.ottla.storage.record;

import org.jspecify.annotations.NullMarked;
