package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

/** Tells the tasks that serve many queues which of them may have work. Thread-safe. */
public final class QueueSignals {
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  /**
   * Called for every local replica, including followers, mostly on apply threads. Implementations
   * must be fast and must not block.
   */
  public interface Listener {
    /** Called after a queue's state in a partition has changed, as when a scan found a match. */
    void onQueueChange(QueueKey key);

    /** Called when more records of a partition may have become readable. */
    void onAppend(PartitionId partition);

    /** Called after a leader or the metadata has changed. */
    void onClusterChange();
  }

  /** Returns the id under which {@link PartitionWaiters} are woken by {@link #onQueueChange}. */
  public static PartitionId waiterId(QueueKey key) {
    return new PartitionId(new UUID(0, key.sourceId()), key.partition());
  }

  public void add(Listener listener) {
    listeners.add(listener);
  }

  public void remove(Listener listener) {
    listeners.remove(listener);
  }

  public void onQueueChange(QueueKey key) {
    listeners.forEach(listener -> listener.onQueueChange(key));
  }

  public void onAppend(PartitionId partition) {
    listeners.forEach(listener -> listener.onAppend(partition));
  }

  public void onClusterChange() {
    listeners.forEach(Listener::onClusterChange);
  }
}
