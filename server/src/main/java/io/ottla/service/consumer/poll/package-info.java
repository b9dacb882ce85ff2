/**
 * Consumer polling. A poll returns a consumer's next events and advances its position past them.
 * Called by {@code http} on virtual request threads, and in a loop by {@code stream}.
 */
@NullMarked
package io.ottla.service.consumer.poll;

import org.jspecify.annotations.NullMarked;
