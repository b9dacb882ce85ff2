/**
 * Consumer polling. A poll returns a consumer's next events and advances its position past them.
 * Called by {@code http} on virtual request threads, and in a loop by {@code stream}.
 *
 * <p>{@code FilteredScan} applies a reader's filter, and before it that of its {@code read} grant,
 * to each decoded event. One {@code TopicWatcher} per topic and node wakes only the readers that an
 * event may match. Readers still evaluate their own filters, so a defect in its index cannot reveal
 * an event.
 *
 * <p>{@code KeyFetcher} merges one {@code KeySearch} per partition. {@code Candidates} tells a
 * reader which offsets it may skip, according to the key index. Filters that fix the key ({@code
 * BatchReader}), searches ({@code PartitionSearch}) and requests by job id ({@code JobIdSearch})
 * use it in the same way. Each verifies every candidate in the log, and scans what the index does
 * not cover.
 *
 * <p>A stream passes one read barrier per data group when it opens, and a poll passes them for each
 * request. {@code LongPollPacer} starts overlapping long polls together, so that they share their
 * barriers. All readers of a node then share one request for change notices per remote leader
 * ({@code RemotePartitionReader}), and one read of each new batch ({@code BatchReader}).
 */
@NullMarked
package io.ottla.service.consumer.poll;

import org.jspecify.annotations.NullMarked;
