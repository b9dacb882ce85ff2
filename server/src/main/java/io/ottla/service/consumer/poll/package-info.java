/**
 * The polls of consumers. A poll gives a consumer its next events, and the consumer's position
 * moves with the answer. Called by {@code http} on its virtual threads, and repeatedly by {@code
 * stream}.
 */
@NullMarked
package io.ottla.service.consumer.poll;

import org.jspecify.annotations.NullMarked;
