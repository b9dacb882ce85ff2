/**
 * Parses and formats sizes and durations with units, on the caller's thread. Used for the server's
 * settings and the options of all commands.
 */
@NullMarked
package io.ottla.platform.quantity;

import org.jspecify.annotations.NullMarked;
