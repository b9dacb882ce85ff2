package io.ottla.cluster.maintenance;

import io.ottla.platform.time.ClockReading;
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
 * because it runs on every replica and knows no queue names. Losses from before this node led the
 * group are not logged again. Used only by the {@link Reconciler}'s thread.
 */
final class QueueLossLog {
  private static final Logger LOG = LoggerFactory.getLogger(QueueLossLog.class);

  /** The totals that were last logged, by data group and source id. */
  private final Map<Integer, Map<Long, Losses>> logged = new HashMap<>();

  /** The guarded time at which this node was last seen not to lead each data group. */
  private final Map<Integer, Long> notLeaderAtMs = new HashMap<>();

  private final long startMs;

  /** Creates a log that ignores the losses before the given guarded time. */
  QueueLossLog(long startMs) {
    this.startMs = startMs;
  }

  /** Records that a group's losses up to now are for another leader to log. */
  void onNotLeader(int group, long nowMs) {
    notLeaderAtMs.put(group, nowMs);
  }

  /** Logs the totals that have changed in a data group that this node leads. */
  void logChanges(String cluster, ClusterView view, int group, QueueTable table, ClockReading now) {
    for (var change : takeChanges(group, table, now).entrySet()) {
      view.queueOfSource(change.getKey())
          .ifPresent(queue -> log(cluster, group, queue, change.getKey(), change.getValue()));
    }
  }

  private static void log(String cluster, int group, Queue queue, long sourceId, Losses losses) {
    for (QueueSource source : queue.sources()) {
      if (source.id() == sourceId) {
        LOG.warn(
            "queue has lost unfinished events to retention, deletion or damage (expired), or dead"
                + " letters at the queue_state limit (dropped): cluster={} queue={} topic={}"
                + " group={} expiredTotal={} droppedTotal={}",
            cluster,
            queue.name(),
            source.topic(),
            group,
            losses.expired(),
            losses.dropped());
      }
    }
  }

  /** Returns the totals to log, by source id, and remembers them as logged. */
  Map<Long, Losses> takeChanges(int group, QueueTable table, ClockReading now) {
    if (!table.takeLossFlag()) {
      return Map.of();
    }
    Map<Long, Losses> changes = new HashMap<>(table.lossesBySource());
    Map<Long, Losses> previous = logged.put(group, Map.copyOf(changes));
    if (previous != null) {
      previous.forEach(changes::remove);
    }
    long sinceMs = now.toWallMs(notLeaderAtMs.getOrDefault(group, startMs));
    changes.values().removeIf(losses -> losses.lastLossMs() < sinceMs);
    return changes;
  }
}
