/**
 * Deduplication state: the producer sequence numbers and event ids that a partition tracks, their
 * encodings, and their memory usage. {@code PartitionProducers} and {@code EventIdTracker} in
 * {@code state.partition} use this state to decide whether a batch is appended. It is modified only
 * by the apply thread of the partition's data group.
 */
@NullMarked
package io.ottla.state.producer;

import org.jspecify.annotations.NullMarked;
