package io.ottla.cluster.maintenance;

import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.Losses;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when a queue has lost unfinished events. The state machine only counts them,
 * because it runs on every replica and knows no queue names. The totals are repeated once after a
 * restart or a failover. Used only by the {@link Reconciler}'s thread.
 */
final class QueueLossLog {
  private static final Logger LOG = LoggerFactory.getLogger(QueueLossLog.class);

  /** The totals that were last logged, by data group and source id. */
  private final Map<Integer, Map<Long, Losses>> logged = new HashMap<>();

  /** Logs the totals that have changed in a data group that this node leads. */
  void logChanges(String cluster, ClusterView view, int group, QueueTable table) {
    Map<Long, Losses> current = table.lossesBySource();
    Map<Long, Losses> previous = logged.getOrDefault(group, Map.of());
    if (current.equals(previous)) {
      return;
    }
    logged.put(group, current);
    for (Queue queue : view.queues()) {
      for (QueueSource source : queue.sources()) {
        Losses losses = current.get(source.id());
        if (losses != null && !losses.equals(previous.get(source.id()))) {
          LOG.warn(
              "queue has lost unfinished events to retention or deletion (expired), or at the"
                  + " queue_state limit (dropped): cluster={} queue={} topic={} group={}"
                  + " expiredTotal={} droppedTotal={}",
              cluster,
              queue.name(),
              source.topic(),
              group,
              losses.expired(),
              losses.dropped());
        }
      }
    }
  }
}
