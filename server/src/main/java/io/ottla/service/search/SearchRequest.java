package io.ottla.service.search;

import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request to search a topic, or to go on with a search.
 *
 * @param partition the only partition to search; empty for all
 * @param filterCode a number that differs, most probably, between searches with different filters
 * @param maxEvents the maximum number of events, at least 1
 * @param cursor the cursor of the search's last answer; empty to begin with the newest events
 */
public record SearchRequest(
    Optional<String> cluster,
    String topic,
    OptionalInt partition,
    EventFilter filter,
    int filterCode,
    int maxEvents,
    Optional<String> cursor) {}
