/**
 * Commits, describes and resets offsets, and moves the positions of consumers. Called by {@code
 * http} on its virtual threads.
 */
@NullMarked
package io.ottla.broker.offset;

import org.jspecify.annotations.NullMarked;
