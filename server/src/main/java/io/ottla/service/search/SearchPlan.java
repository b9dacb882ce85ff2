package io.ottla.service.search;

import io.ottla.state.partition.OffsetLookup;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The ranges of offsets that a search covers, and how far it has come in them. One owner.
 *
 * <p>A search with a latest time begins in each partition before the first event that is too new.
 * Nearly all events that are wanted lie there. What lies behind is searched last, as events with an
 * older time may have been published later.
 */
final class SearchPlan {
  private final List<PartitionSearch> searches = new ArrayList<>();
  private final boolean hasLate;

  private SearchPlan(boolean hasLate) {
    this.hasLate = hasLate;
  }

  /** Returns the number of offsets that a cursor has for each partition. */
  static int offsetsPerPartition(EventFilter filter) {
    return filter.untilMs().isPresent() ? 3 : 1;
  }

  /** Begins at the present ends of all partitions. */
  static SearchPlan begin(List<SearchedBatches.SearchedPartition> partitions, EventFilter filter)
      throws IOException {
    SearchPlan plan = new SearchPlan(filter.untilMs().isPresent());
    for (SearchedBatches.SearchedPartition partition : partitions) {
      if (plan.hasLate) {
        long lateFrom = firstAfter(partition, filter.untilMs().getAsLong());
        plan.add(partition, filter, lateFrom, lateFrom, Long.MAX_VALUE);
      } else {
        plan.searches.add(new PartitionSearch(partition, filter, 0, Long.MAX_VALUE, false));
      }
    }
    return plan;
  }

  /**
   * Goes on where an earlier plan came to.
   *
   * @param offsets the result of {@link #offsets}, or anything else of the same length
   */
  static SearchPlan resume(
      List<SearchedBatches.SearchedPartition> partitions, EventFilter filter, List<Long> offsets)
      throws IOException {
    SearchPlan plan = new SearchPlan(filter.untilMs().isPresent());
    for (int i = 0; i < partitions.size(); i++) {
      if (plan.hasLate) {
        plan.add(
            partitions.get(i),
            filter,
            offsets.get(3 * i),
            offsets.get(3 * i + 1),
            offsets.get(3 * i + 2));
      } else {
        plan.searches.add(new PartitionSearch(partitions.get(i), filter, 0, offsets.get(i), false));
      }
    }
    return plan;
  }

  private void add(
      SearchedBatches.SearchedPartition partition,
      EventFilter filter,
      long nextOffset,
      long lateFrom,
      long lateNext)
      throws IOException {
    searches.add(new PartitionSearch(partition, filter, 0, nextOffset, false));
    searches.add(new PartitionSearch(partition, filter, lateFrom, lateNext, true));
  }

  /** Returns the offset of the first event after a time, or the partition's end. */
  private static long firstAfter(SearchedBatches.SearchedPartition partition, long timestampMs)
      throws IOException {
    try {
      return switch (partition.firstSince(timestampMs + 1)) {
        case OffsetLookup.Found(long offset, _, _) -> offset;
        case OffsetLookup.NotFound(long endOffset) -> endOffset;
        case OffsetLookup.NoSuchPartition() -> throw new IOException("the partition is not here");
      };
    } catch (CorruptBatchException e) {
      return Long.MAX_VALUE; // everything is searched from the end, and damage is passed over
    }
  }

  /** Returns the searches of all ranges. */
  List<PartitionSearch> searches() {
    return searches;
  }

  /** Returns how far the search has come, for its next request. */
  List<Long> offsets() {
    List<Long> offsets = new ArrayList<>();
    for (PartitionSearch search : searches) {
      if (search.isLate()) {
        offsets.add(search.startOffset());
      }
      offsets.add(search.nextOffset());
    }
    return offsets;
  }
}
