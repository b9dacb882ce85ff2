package io.ottla.service.search;

import java.util.List;
import java.util.Optional;

/**
 * What a search found within its time. Immutable.
 *
 * @param events the newest first, as far as the order of their partitions allows; perhaps none
 * @param searchedOffsets the number of offsets that this answer has covered
 * @param remainingOffsets the number of offsets that are still to be searched
 * @param cursor where the search goes on; empty if everything was searched
 * @param damaged the offsets that could not be searched
 * @param fromLeaders false if a partition had no leader, and its most advanced sure replica was
 *     searched
 */
public record SearchResult(
    String topic,
    List<FoundEvent> events,
    long searchedOffsets,
    long remainingOffsets,
    Optional<String> cursor,
    List<DamagedOffsets> damaged,
    boolean fromLeaders) {}
