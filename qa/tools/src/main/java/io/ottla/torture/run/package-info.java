/**
 * The common parts of all attacks: a run with its seed, a directory of its own, and the server as a
 * process. The attacker's thread calls them.
 */
@NullMarked
package io.ottla.torture.run;

import org.jspecify.annotations.NullMarked;
