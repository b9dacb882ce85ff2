/**
 * Cursors: a member's positions as a short text that clients carry. This package uses no I/O and no
 * clock.
 */
@NullMarked
package io.ottla.state.group.cursor;

import org.jspecify.annotations.NullMarked;
