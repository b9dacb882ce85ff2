/**
 * The Kafka classic group protocol, in which members send JoinGroup and SyncGroup requests and the
 * group leader assigns the partitions. Uses the same decision model and record types as the HTTP
 * group coordinator. Reads no clock and starts no threads.
 */
@NullMarked
package io.ottla.state.group.classic;

import org.jspecify.annotations.NullMarked;
