/**
 * Cursors, which encode a group member's positions as a compact string that the client sends back
 * in later requests. This package does no I/O and reads no clock.
 */
@NullMarked
package io.ottla.state.group.cursor;

import org.jspecify.annotations.NullMarked;
