/**
 * Queue services, used by HTTP workers, Kafka share groups and webhooks. They run on the calling
 * thread, and only select a partition and submit a command. The replicated {@code QueueState}
 * assigns events to workers.
 *
 * <p>{@code TakeEvents} submits a command, {@code Take} selects the offsets to lease when it is
 * applied, and {@code QueueReader} reads them from the log (decision 52). For filters, fair turns
 * and order by key, {@code QueueScanner} reads the events first, and replicates the matches.
 *
 * <p>Only the partition with the queue's {@code Turn} delivers, and its {@code Throttle} enforces
 * the whole limit in apply. On each node, a {@code TurnPasser} asks the partitions for their
 * status, and passes the turn as {@code TurnPolicy} decides (decision 138).
 */
@NullMarked
package io.ottla.service.queue;

import org.jspecify.annotations.NullMarked;
