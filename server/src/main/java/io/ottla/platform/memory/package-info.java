/**
 * The division of the heap among the kinds of data that clients can make the server hold. Any
 * package may use this one; it depends on none of them. {@code docs/internals/bounds.md} lists
 * every share with its refusal.
 */
@NullMarked
package io.ottla.platform.memory;

import org.jspecify.annotations.NullMarked;
