/**
 * Handlers for Kafka share groups (KIP-932), which are backed by queues. They run on the
 * connection's threads.
 *
 * <p>Kafka clients receive re-encoded batches with exactly the acquired records, so all three kinds
 * of workers share one read path. These batches are uncompressed, have no leader epoch, and mark
 * all timestamps as create time.
 */
@NullMarked
package io.ottla.kafka.handler.share;

import org.jspecify.annotations.NullMarked;
