/**
 * JSON support for disk formats and inter-node messages, and a scanner for the values of events.
 * Any thread may call this package; it starts no threads.
 */
@NullMarked
package io.ottla.platform.json;

import org.jspecify.annotations.NullMarked;
