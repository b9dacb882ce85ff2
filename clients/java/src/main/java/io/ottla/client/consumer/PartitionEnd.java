package io.ottla.client.consumer;

import io.ottla.client.Experimental;

/**
 * The end of a partition. Immutable.
 *
 * @param endOffset the offset that the next record will get
 * @param lastStableOffset the exclusive end of the readable records
 * @param fromLeader whether the leader reported the offsets; otherwise they may be too low
 */
@Experimental
public record PartitionEnd(long endOffset, long lastStableOffset, boolean fromLeader) {}
