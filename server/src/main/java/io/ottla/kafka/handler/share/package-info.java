/**
 * Kafka's share groups (KIP-932), which are queues. The handlers run on the threads of their
 * connection.
 */
@NullMarked
package io.ottla.kafka.handler.share;

import org.jspecify.annotations.NullMarked;
