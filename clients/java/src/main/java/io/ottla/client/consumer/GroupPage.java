package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.util.List;

/**
 * The result of polling as a member of a consumer group. Immutable.
 *
 * @param records see {@link Page#records}
 * @param consumerId the member's consumer id
 * @param cursor the cursor for the next poll
 * @param membership the member's partitions
 * @param skipped the offsets that were deleted before they were read
 * @param filterErrors see {@link Page#filterErrors}
 * @param scanLimitReached see {@link Page#scanLimitReached}
 */
@Experimental
public record GroupPage(
    List<ConsumerRecord> records,
    long consumerId,
    String cursor,
    Membership membership,
    List<SkippedRange> skipped,
    long filterErrors,
    boolean scanLimitReached)
    implements Page {}
