package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.util.List;

/**
 * The result of reading all partitions of a topic. Immutable.
 *
 * @param events see {@link Page#events}
 * @param cursor the cursor for the next read
 * @param filterErrors see {@link Page#filterErrors}
 * @param scanLimitReached see {@link Page#scanLimitReached}
 */
@Experimental
public record TopicPage(
    List<JsonEvent> events, String cursor, long filterErrors, boolean scanLimitReached)
    implements Page {}
