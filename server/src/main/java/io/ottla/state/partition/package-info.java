/**
 * The replica of a data group: its partitions' files, its consumer groups, and the format of the
 * entries that change them. The group's apply thread applies the entries. Any thread may read
 * through {@link io.ottla.state.partition.PartitionReader}.
 */
@NullMarked
package io.ottla.state.partition;

import org.jspecify.annotations.NullMarked;
