package io.ottla.broker.produce;

import io.ottla.broker.answer.Refusal;
import java.util.List;

/**
 * The results of a request's events, of which at least one is committed.
 *
 * @param events one result per event, in input order
 */
public record ProduceResult(String topic, List<EventResult> events) {
  /** The result of one event. */
  public sealed interface EventResult {
    /** The event is on the disks of a majority of the partition's replicas. */
    record Committed(int partition, long offset, long timestampMs) implements EventResult {}

    /** The event failed. The refusal says whether the event may have been appended. */
    record Failed(int partition, Refusal refusal) implements EventResult {}
  }

  /** Returns whether every event is committed. */
  public boolean allCommitted() {
    for (EventResult event : events) {
      if (event instanceof EventResult.Failed) {
        return false;
      }
    }
    return true;
  }
}
