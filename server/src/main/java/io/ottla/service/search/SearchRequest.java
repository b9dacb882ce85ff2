package io.ottla.service.search;

import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request to start or resume a search of a topic.
 *
 * @param partition the partition to search, or empty for all partitions
 * @param filterHash a hash of the filters, used to reject a cursor from a different search
 * @param maxEvents the maximum number of events to return, at least 1
 * @param cursor the cursor from the previous response, or empty to start at the newest events
 */
public record SearchRequest(
    Optional<String> cluster,
    String topic,
    OptionalInt partition,
    EventFilter filter,
    int filterHash,
    int maxEvents,
    Optional<String> cursor) {}
