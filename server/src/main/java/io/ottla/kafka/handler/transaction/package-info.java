/** The APIs of Kafka's transaction coordinator, and their errors. */
@NullMarked
package io.ottla.kafka.handler.transaction;

import org.jspecify.annotations.NullMarked;
