/**
 * The Java client for networks that let only HTTP through. Where Kafka's ports can be reached,
 * Kafka's own client works too, and has more features. A failed request is an {@link
 * io.ottla.client.OttlaException}.
 */
@NullMarked
package io.ottla.client;

import org.jspecify.annotations.NullMarked;
