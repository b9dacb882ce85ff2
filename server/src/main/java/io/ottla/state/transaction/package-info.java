/**
 * The transaction state of a data group: its outbox, the transactional ids that it coordinates, and
 * the open transactions that have written to it. This package has no I/O, clock or threads. See
 * decision 57.
 */
@NullMarked
package io.ottla.state.transaction;

import org.jspecify.annotations.NullMarked;
