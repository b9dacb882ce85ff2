/**
 * The memory of producers' sequences and of events' ids: how a partition keeps them, in which
 * bytes, and within which limit. {@code PartitionProducers} and {@code EventIdTracker} in {@code
 * state.partition} decide by them whether a batch is appended. Only the apply thread of the
 * partition's group changes them.
 */
@NullMarked
package io.ottla.state.producer;

import org.jspecify.annotations.NullMarked;
