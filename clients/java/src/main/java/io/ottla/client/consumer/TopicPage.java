package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.util.List;

/**
 * The result of reading all partitions of a topic. Immutable.
 *
 * @param records see {@link Page#records}
 * @param cursor the cursor for the next read
 * @param skipped the offsets that were deleted before they were read
 * @param filterErrors see {@link Page#filterErrors}
 * @param scanLimitReached see {@link Page#scanLimitReached}
 * @param atEnd whether the read has returned all events that exist at present. Only an empty page
 *     is at the end, but not every one
 */
@Experimental
public record TopicPage(
    List<ConsumerRecord> records,
    String cursor,
    List<SkippedRange> skipped,
    long filterErrors,
    boolean scanLimitReached,
    boolean atEnd)
    implements Page {}
