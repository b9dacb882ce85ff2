/**
 * Divides the heap among the kinds of data that clients can make the server retain, and shares
 * transient resources among their owners. Any package may use this one; it depends on no other.
 * {@code docs/internals/bounds.md} lists each limit and the error returned when it is exceeded.
 */
@NullMarked
package io.ottla.platform.memory;

import org.jspecify.annotations.NullMarked;
