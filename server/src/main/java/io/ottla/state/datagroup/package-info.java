/**
 * The state machine of a data group: its commands, its partition replicas, its {@code
 * StateComponent}s (consumer groups, queues and transactions), and the formats of its entries and
 * checkpoints. The group's apply thread applies the entries, and is the only thread that changes a
 * {@code PartitionReplica}.
 */
@NullMarked
package io.ottla.state.datagroup;

import org.jspecify.annotations.NullMarked;
