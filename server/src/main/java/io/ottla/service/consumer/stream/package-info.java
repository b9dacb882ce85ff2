/**
 * Streams of events for a consumer or a partition, given in parts of bounded size. Called by {@code
 * http} on the thread that writes the stream.
 */
@NullMarked
package io.ottla.service.consumer.stream;

import org.jspecify.annotations.NullMarked;
