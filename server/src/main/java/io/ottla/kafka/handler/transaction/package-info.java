/** Handlers and error mapping for the Kafka transaction coordinator APIs. */
@NullMarked
package io.ottla.kafka.handler.transaction;

import org.jspecify.annotations.NullMarked;
