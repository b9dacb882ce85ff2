/**
 * Rebuilds a replica from another broker's checkpoint when it has lost data or lags too far behind.
 * Each rebuild runs on a dedicated thread.
 *
 * <p>A checkpoint is accepted only if it covers the committed entries of the journal that it
 * replaces. A returning replica may have no space for a second copy of its segments, so it links
 * them and fetches only the rest. Corruption that affects all replicas is copied, so that it stays
 * detectable and does not prevent the rebuild.
 */
@NullMarked
package io.ottla.replication.rebuild;

import org.jspecify.annotations.NullMarked;
