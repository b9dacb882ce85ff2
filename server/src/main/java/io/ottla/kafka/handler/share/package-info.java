/**
 * Handlers for Kafka share groups (KIP-932), which are backed by queues. They run on the
 * connection's threads.
 */
@NullMarked
package io.ottla.kafka.handler.share;

import org.jspecify.annotations.NullMarked;
