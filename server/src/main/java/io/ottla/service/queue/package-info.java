/**
 * The use cases of queues, for workers over HTTP, Kafka's share groups and webhooks alike. They run
 * on the caller's thread. They only choose a partition and submit a change: {@code QueueState}
 * decides who gets which event.
 */
@NullMarked
package io.ottla.service.queue;

import org.jspecify.annotations.NullMarked;
