/**
 * Clients that misuse a server in every known way, and a neighbour beside them that only wants to
 * publish. Each client is bounded in its time and resources.
 */
@NullMarked
package io.ottla.torture.hostile;

import org.jspecify.annotations.NullMarked;
