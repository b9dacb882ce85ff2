/** The APIs by which Kafka's clients publish: their batches are stored as they come. */
@NullMarked
package io.ottla.kafka.handler.produce;

import org.jspecify.annotations.NullMarked;
