/**
 * Queue services, used by HTTP workers, Kafka share groups and webhooks. They run on the calling
 * thread, and only select a partition and submit a command. The replicated {@code QueueState}
 * assigns events to workers.
 */
@NullMarked
package io.ottla.service.queue;

import org.jspecify.annotations.NullMarked;
