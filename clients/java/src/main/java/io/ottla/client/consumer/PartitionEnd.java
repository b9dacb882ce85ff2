package io.ottla.client.consumer;

/**
 * The end of a partition. Immutable.
 *
 * @param endOffset the offset that the next record will get
 * @param lastStableOffset the exclusive end of the readable records
 * @param fromLeader whether the leader reported the offsets; otherwise they may be too low
 */
public record PartitionEnd(long endOffset, long lastStableOffset, boolean fromLeader) {}
