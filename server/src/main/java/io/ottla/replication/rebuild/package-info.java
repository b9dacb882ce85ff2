/**
 * The rebuild of a replica that has lost something or lags too far, from another broker's
 * checkpoint. Each rebuild has a thread of its own.
 */
@NullMarked
package io.ottla.replication.rebuild;

import org.jspecify.annotations.NullMarked;
