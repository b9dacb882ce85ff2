/**
 * Rebuilds a replica from another broker's checkpoint when it has lost data or lags too far behind.
 * Each rebuild runs on a dedicated thread.
 */
@NullMarked
package io.ottla.replication.rebuild;

import org.jspecify.annotations.NullMarked;
