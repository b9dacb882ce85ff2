/**
 * Stateless partition reads without a consumer, starting from an offset, a timestamp or either end
 * of the log. Called by {@code http} and {@code kafka} on request threads.
 */
@NullMarked
package io.ottla.service.fetch;

import org.jspecify.annotations.NullMarked;
