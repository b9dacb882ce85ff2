/**
 * A SQL view of a cluster's state, stored in one SQLite file per broker. It is updated
 * asynchronously, and the server never reads its state from it. The cluster's catalog writer is the
 * only thread that updates it.
 */
@NullMarked
package io.ottla.storage.catalog;

import org.jspecify.annotations.NullMarked;
