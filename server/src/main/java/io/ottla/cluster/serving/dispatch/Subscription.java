package io.ottla.cluster.serving.dispatch;

import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.List;

/**
 * The partitions of one queue and one data group for which workers wait. Immutable.
 *
 * @param keys at least one
 * @param isScanned whether an event becomes a job by a scan, instead of by its append
 */
public record Subscription(List<QueueKey> keys, QueueRules rules, boolean isScanned) {}
