/**
 * Builds and searches a node's index of keys and event ids. A cluster's maintenance tasks own one
 * {@link KeyIndexer}, which writes on its own virtual thread. Requests search the index on theirs.
 *
 * <p>A node builds the files by reading the partition like any client, from the lowest offset that
 * a reader has asked for. They therefore also cover offloaded segments and remote partitions, and
 * are in no checkpoint, backup or copy.
 *
 * <p>A record never changes at its offset, so a file stays a superset of the matches under
 * compaction and retention. It records the leader epoch at the end of the log from which it was
 * built, and is not used once the log has another epoch there, as after an unclean recovery. {@code
 * KeyIndexer} deletes the files that are invalid or expired, and those that precede an erasure by
 * key. It rebuilds an index once half of what it covers has left the log. It writes nothing below
 * the disk reserve.
 */
@NullMarked
package io.ottla.cluster.maintenance.index;

import org.jspecify.annotations.NullMarked;
