package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.TopicPartition;
import java.util.List;
import java.util.Set;

/**
 * The result of polling as a member of a consumer group. Immutable.
 *
 * @param events see {@link Page#events}
 * @param consumerId the member's consumer id
 * @param cursor the cursor for the next poll
 * @param owned the partitions for which the member may commit offsets
 * @param filterErrors see {@link Page#filterErrors}
 * @param scanLimitReached see {@link Page#scanLimitReached}
 */
@Experimental
public record GroupPage(
    List<JsonEvent> events,
    long consumerId,
    String cursor,
    Set<TopicPartition> owned,
    long filterErrors,
    boolean scanLimitReached)
    implements Page {}
