package io.ottla.service.search;

import io.ottla.content.filter.Filter;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authentication.QuotaTracker;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request to start or resume a search of a topic.
 *
 * @param partition the partition to search, or empty for all partitions
 * @param isPlainTextKey whether the filter's key was given as text that no schema can have encoded
 * @param expression a CEL filter that events must match as well
 * @param filterHash a hash of the filters, used to reject a cursor from a different search
 * @param maxEvents the maximum number of events to return, at least 1
 * @param cursor the cursor from the previous response, or empty to start at the newest events
 * @param quota is charged for the events that a CEL filter skips
 * @param raw whether keys and values are returned as stored
 * @param memory the reservation for the result
 */
public record SearchRequest(
    Optional<String> cluster,
    String topic,
    OptionalInt partition,
    EventFilter filter,
    boolean isPlainTextKey,
    Optional<Filter> expression,
    int filterHash,
    int maxEvents,
    Optional<String> cursor,
    QuotaTracker quota,
    boolean raw,
    MemoryReservation memory) {}
