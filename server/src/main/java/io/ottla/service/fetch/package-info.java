/**
 * Reads one partition without a consumer, from an offset, a time or an end of the partition. Such
 * reads keep no state. Called by {@code http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.fetch;

import org.jspecify.annotations.NullMarked;
