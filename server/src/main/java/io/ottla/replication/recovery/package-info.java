/**
 * The last resort for a group that cannot elect a leader: one replica's data replaces that of all
 * members. Runs offline, on the thread of {@code ./ottla recover}.
 */
@NullMarked
package io.ottla.replication.recovery;

import org.jspecify.annotations.NullMarked;
