/**
 * A partition as other packages see it: its id, configuration and offsets. Its replicas belong to a
 * data group's state machine. Any thread may read through {@link
 * io.ottla.state.partition.PartitionReader}.
 */
@NullMarked
package io.ottla.state.partition;

import org.jspecify.annotations.NullMarked;
