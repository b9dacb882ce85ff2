package io.ottla.service.search;

import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.Optional;

/**
 * One page of search results. Immutable.
 *
 * @param events the matches, possibly none; in descending offset order within a partition's range,
 *     and merged across ranges by timestamp, newest first
 * @param searchedOffsets the number of offsets that this page covers
 * @param remainingOffsets the number of offsets that remain to be searched
 * @param cursor the cursor for the next page, or empty if the search is complete
 * @param corruptRanges the offsets that were skipped because they are corrupt
 * @param fromLeaders false if a partition had no leader, so that its most up-to-date verified
 *     replica was searched instead
 * @param filterErrors the number of events on which the CEL filter could not be evaluated
 */
public record SearchResult(
    String cluster,
    Topic topic,
    List<FoundEvent> events,
    long searchedOffsets,
    long remainingOffsets,
    Optional<String> cursor,
    List<CorruptOffsetRange> corruptRanges,
    boolean fromLeaders,
    long filterErrors) {}
