/**
 * Hostile clients that misuse a server, and well-behaved canary clients that measure the effect on
 * normal publishing. Each client uses bounded time and resources.
 */
@NullMarked
package io.ottla.torture.hostile;

import org.jspecify.annotations.NullMarked;
