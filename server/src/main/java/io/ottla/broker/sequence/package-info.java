/**
 * The memory of producers' sequences: how a partition keeps them, in which bytes, and within which
 * limit. {@code PartitionProducers} in {@code store} decides by them whether a batch is appended.
 * Only the apply thread of the partition's group changes them.
 */
@NullMarked
package io.ottla.broker.sequence;

import org.jspecify.annotations.NullMarked;
