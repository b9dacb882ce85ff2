package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.util.List;

/**
 * The result of reading one partition. Immutable.
 *
 * @param records see {@link Page#records}
 * @param nextOffset the next offset to read
 * @param cursor the position for {@link OttlaReader#readAfter}
 * @param blockedByTransaction whether an open Kafka transaction keeps existing events at {@code
 *     nextOffset} from being read
 * @param filterErrors see {@link Page#filterErrors}
 * @param scanLimitReached see {@link Page#scanLimitReached}
 */
@Experimental
public record PartitionPage(
    List<ConsumerRecord> records,
    long nextOffset,
    String cursor,
    boolean blockedByTransaction,
    long filterErrors,
    boolean scanLimitReached)
    implements Page {}
