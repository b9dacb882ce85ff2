/** Handlers for the Kafka producer APIs. Record batches are stored as received. */
@NullMarked
package io.ottla.kafka.handler.produce;

import org.jspecify.annotations.NullMarked;
