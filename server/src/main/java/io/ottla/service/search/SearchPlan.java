package io.ottla.service.search;

import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.api.ValueDecoder.SchemaProvider;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The offset ranges that a search covers, and its progress in each. Not thread-safe.
 *
 * <p>If the filter has a maximum timestamp, each partition is split at the first event that exceeds
 * it. Nearly all matches precede that event, so that range is searched first. The rest is a
 * <em>deferred range</em>, which is searched last. It cannot be skipped, because events may be
 * published out of timestamp order.
 */
final class SearchPlan {
  private static final Duration MAX_LOOKUP_TIME = Duration.ofSeconds(2);

  private final List<PartitionSearch> searches = new ArrayList<>();
  private final boolean hasDeferredRanges;

  private final RecordFilter filter;
  private final FilteredScan scan;
  private final ValueDecoder decoder;

  private SearchPlan(EventFilter filter, FilteredScan scan, SchemaProvider schemas) {
    this.decoder = new ValueDecoder(schemas, scan.throttle());
    this.scan = scan;
    this.filter = new RecordFilter(filter);
    this.hasDeferredRanges = filter.untilMs().isPresent();
  }

  /**
   * Returns the number of offsets that a cursor stores per partition: the search position, plus the
   * bounds of the deferred range if there is one.
   */
  static int offsetsPerPartition(EventFilter filter) {
    return filter.untilMs().isPresent() ? 3 : 1;
  }

  /**
   * Creates a plan that starts at the current end of each partition. A lookup by timestamp may
   * decompress a batch, so after {@link #MAX_LOOKUP_TIME}, the remaining partitions defer nothing.
   */
  static SearchPlan create(
      List<SearchChunk.PartitionSource> partitions,
      EventFilter filter,
      FilteredScan scan,
      SchemaProvider schemas)
      throws IOException {
    SearchPlan plan = new SearchPlan(filter, scan, schemas);
    long startNanos = System.nanoTime();
    for (SearchChunk.PartitionSource partition : partitions) {
      if (plan.hasDeferredRanges) {
        boolean hasTime = System.nanoTime() - startNanos < MAX_LOOKUP_TIME.toNanos();
        long deferredStart =
            hasTime ? firstOffsetAfter(partition, filter.untilMs().getAsLong()) : Long.MAX_VALUE;
        plan.addRanges(partition, deferredStart, deferredStart, Long.MAX_VALUE);
      } else {
        plan.searches.add(
            new PartitionSearch(
                partition, plan.filter, scan, plan.decoder, 0, Long.MAX_VALUE, false));
      }
    }
    return plan;
  }

  /**
   * Creates a plan that resumes an earlier one.
   *
   * @param offsets the result of {@link #offsets}; other values are safe as long as the length is
   *     the same
   */
  static SearchPlan resume(
      List<SearchChunk.PartitionSource> partitions,
      EventFilter filter,
      FilteredScan scan,
      SchemaProvider schemas,
      List<Long> offsets)
      throws IOException {
    SearchPlan plan = new SearchPlan(filter, scan, schemas);
    for (int i = 0; i < partitions.size(); i++) {
      if (plan.hasDeferredRanges) {
        plan.addRanges(
            partitions.get(i), offsets.get(3 * i), offsets.get(3 * i + 1), offsets.get(3 * i + 2));
      } else {
        plan.searches.add(
            new PartitionSearch(
                partitions.get(i), plan.filter, scan, plan.decoder, 0, offsets.get(i), false));
      }
    }
    return plan;
  }

  private void addRanges(
      SearchChunk.PartitionSource partition, long nextOffset, long deferredStart, long deferredEnd)
      throws IOException {
    searches.add(new PartitionSearch(partition, filter, scan, decoder, 0, nextOffset, false));
    searches.add(
        new PartitionSearch(partition, filter, scan, decoder, deferredStart, deferredEnd, true));
  }

  /**
   * Returns the offset of the first event after the timestamp, or the partition's end offset if
   * there is none.
   */
  private static long firstOffsetAfter(SearchChunk.PartitionSource partition, long timestampMs)
      throws IOException {
    try {
      return switch (partition.offsetForTimestamp(timestampMs + 1)) {
        case OffsetLookup.Found(long offset, _, _) -> offset;
        case OffsetLookup.NotFound(long endOffset) -> endOffset;
        case OffsetLookup.NoSuchPartition() ->
            throw new IOException("partition not found on this replica");
      };
    } catch (CorruptBatchException e) {
      // Fall back to searching the entire partition from its end, which skips corrupt batches.
      return Long.MAX_VALUE;
    }
  }

  /** Returns the scan that all ranges share. */
  FilteredScan scan() {
    return scan;
  }

  /** Returns one search per offset range. */
  List<PartitionSearch> searches() {
    return searches;
  }

  /** Returns the progress of all ranges, in the layout that {@link #resume} expects. */
  List<Long> offsets() {
    List<Long> offsets = new ArrayList<>();
    for (PartitionSearch search : searches) {
      if (search.isDeferred()) {
        offsets.add(search.startOffset());
      }
      offsets.add(search.nextOffset());
    }
    return offsets;
  }
}
