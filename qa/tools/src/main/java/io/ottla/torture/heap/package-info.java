/**
 * An agent that fills the heap of the server with which it is started, when the attacker says so.
 */
@NullMarked
package io.ottla.torture.heap;

import org.jspecify.annotations.NullMarked;
