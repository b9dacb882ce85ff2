/**
 * Commits, describes and resets offsets, and moves the positions of consumers. Called by {@code
 * http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.consumer.offset;

import org.jspecify.annotations.NullMarked;
