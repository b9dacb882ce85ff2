/**
 * The transactions of a data group: its promises, the transactional ids that it coordinates, and
 * what is open in it. No I/O, clock or threads. See decision 57.
 */
@NullMarked
package io.ottla.state.transaction;

import org.jspecify.annotations.NullMarked;
