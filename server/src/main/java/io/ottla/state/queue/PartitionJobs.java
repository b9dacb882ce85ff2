package io.ottla.state.queue;

import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.UUID;

/** The jobs that all queues of a {@link QueueTable} have in one partition. Thread-safe. */
public final class PartitionJobs {
  /** Also the lock. */
  private final QueueTable table;

  private final NavigableMap<QueueKey, QueueState> states;
  private final ScheduleTable schedules;

  PartitionJobs(
      QueueTable table, NavigableMap<QueueKey, QueueState> states, ScheduleTable schedules) {
    this.table = table;
    this.states = states;
    this.schedules = schedules;
  }

  /** Returns the unfinished jobs and dead letters in {@code [first, end)} of a key's partition. */
  public List<DeliveryRange> within(QueueKey key, long first, long end) {
    synchronized (table) {
      return key.statesInPartition(states).keySet().stream()
          .flatMap(queue -> table.jobsOf(queue, first, end).stream())
          .toList();
    }
  }

  /** Returns whether a queue of a key's partition has yet to finish the event at an offset. */
  public boolean isUnfinished(QueueKey key, long offset) {
    synchronized (table) {
      DueIndex index = schedules.indexOf(key);
      return key.statesInPartition(states).values().stream()
          .anyMatch(state -> Resend.isUnfinished(state, index, offset));
    }
  }

  /**
   * Notes, only on this replica, that the queues which have yet to scan offloaded events of a
   * partition cannot read them.
   */
  public void noteUnreadable(UUID topicId, int partition, long remoteEndOffset, long clockMs) {
    synchronized (table) {
      for (QueueState state : statesOf(topicId, partition)) {
        if (state.scan != null
            && (state.nextOffset() < remoteEndOffset
                || state.requeued.overlaps(0, remoteEndOffset)
                || state.scan.recheck.isRunning())) {
          state.activity.lastUnreadableMs = clockMs;
        }
      }
    }
  }

  /**
   * Returns the lowest offset that any queue has yet to finish, apart from scheduled events and
   * dead letters, or {@link QueueState#NEVER} if the partition has no queues.
   */
  public long lowestPendingOffset(UUID topicId, int partition) {
    synchronized (table) {
      return statesOf(topicId, partition).stream()
          .mapToLong(QueueState::lowestPendingOffset)
          .min()
          .orElse(QueueState.NEVER);
    }
  }

  private Collection<QueueState> statesOf(UUID topicId, int partition) {
    return new QueueKey(topicId, partition, 0).statesInPartition(states).values();
  }
}
