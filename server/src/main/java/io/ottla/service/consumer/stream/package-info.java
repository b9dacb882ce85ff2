/**
 * Event streams for a consumer or a single partition, delivered in chunks of bounded size. Called
 * by {@code http} on the thread that writes the response.
 */
@NullMarked
package io.ottla.service.consumer.stream;

import org.jspecify.annotations.NullMarked;
