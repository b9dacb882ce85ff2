/**
 * Consumer group services for Kafka clients: membership, offset commits and group administration.
 * Calls block the calling thread.
 */
@NullMarked
package io.ottla.service.consumer.kafka;

import org.jspecify.annotations.NullMarked;
