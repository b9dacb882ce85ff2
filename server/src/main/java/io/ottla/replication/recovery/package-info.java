/**
 * Unclean recovery, the last resort for a group that cannot elect a leader: one replica's data
 * replaces that of all members. Runs offline, on the thread of the {@code ./ottla recover} command.
 */
@NullMarked
package io.ottla.replication.recovery;

import org.jspecify.annotations.NullMarked;
