/**
 * The state machine of a data group: its partition logs, its {@code StateComponent}s (consumer
 * groups, queues and transactions), and the formats of its entries and checkpoints. The group's
 * apply thread applies the entries. Any thread may read through {@link
 * io.ottla.state.partition.PartitionReader}.
 */
@NullMarked
package io.ottla.state.partition;

import org.jspecify.annotations.NullMarked;
