package io.ottla.state.datagroup;

import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.queue.QueueTable;

/** Reads the usage of state from the reports that the server publishes. */
public final class StateUsages {
  private StateUsages() {}

  /** Returns the current usage of one kind of state that data groups store. */
  public static StateUsage of(LeaderReplica replica, StateKind kind) {
    return replica.usage().stream().filter(usage -> usage.kind() == kind).findAny().orElseThrow();
  }

  /** Returns the estimated heap usage of queue state and scheduled events together. */
  public static long heapBytes(QueueTable queues) {
    return usedBytes(queues, StateKind.QUEUE_STATE) + usedBytes(queues, StateKind.SCHEDULED_EVENTS);
  }

  /** Returns the estimated heap usage of one of those two kinds. */
  public static long usedBytes(QueueTable queues, StateKind kind) {
    var report = new UsageReport();
    queues.reportUsage(report);
    return report.summarize(StateKind.Scope.DATA_GROUP, StateLimits.UNLIMITED).stream()
        .filter(usage -> usage.kind() == kind)
        .mapToLong(StateUsage::used)
        .sum();
  }
}
