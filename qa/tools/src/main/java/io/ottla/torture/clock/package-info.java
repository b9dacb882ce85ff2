/**
 * A wall clock that jumps. An agent that is started with the server shifts every time that the
 * server's own classes read. A file holds the shift. The attacker changes those classes and writes
 * the file; the rest runs in the server's process.
 */
@NullMarked
package io.ottla.torture.clock;

import org.jspecify.annotations.NullMarked;
