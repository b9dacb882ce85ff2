/** The handler interface for Kafka APIs, with its request context and response types. */
@NullMarked
package io.ottla.kafka.request;

import org.jspecify.annotations.NullMarked;
