/**
 * The id logs, in which a data group keeps its event ids and idempotency keys on disk, and their
 * indexes. {@code state.datagroup} appends to them on the apply thread and searches them at the
 * leader. {@code cluster.maintenance} keeps the indexes current.
 */
@NullMarked
package io.ottla.storage.ids;

import org.jspecify.annotations.NullMarked;
