package io.ottla.broker.serve;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.ottla.groups.queue.QueueChange.Ack;
import io.ottla.groups.queue.QueueState;
import io.ottla.groups.queue.QueueState.QueueCounts;
import io.ottla.groups.queue.Run;
import java.util.List;

/**
 * A question to the state of a queue in one partition, which may be asked from another node.
 * Immutable.
 */
public sealed interface QueueQuestion<T> {
  T of(QueueState.Moment state);

  /**
   * Returns whether the answer only guides a worker, so that it needs no proof. The entry decides.
   */
  @JsonIgnore
  default boolean isHint() {
    return this instanceof DueEvents || this instanceof UntilDueMs || this instanceof AwaitsAck;
  }

  record DueEvents(long enough) implements QueueQuestion<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.dueEvents(enough);
    }
  }

  record UntilDueMs() implements QueueQuestion<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.untilDueMs();
    }
  }

  record HoldsLease(long lease) implements QueueQuestion<Boolean> {
    @Override
    public Boolean of(QueueState.Moment state) {
      return state.holds(lease);
    }
  }

  record AwaitsAck(Ack ack) implements QueueQuestion<Boolean> {
    @Override
    public Boolean of(QueueState.Moment state) {
      return state.awaits(ack);
    }
  }

  record FirstOverdue() implements QueueQuestion<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.firstOverdue();
    }
  }

  record FirstUnfinished() implements QueueQuestion<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.firstUnfinished();
    }
  }

  record DeadFrom(long offset) implements QueueQuestion<List<Run>> {
    @Override
    public List<Run> of(QueueState.Moment state) {
      return state.deadFrom(offset);
    }
  }

  record CountEvents() implements QueueQuestion<QueueCounts> {
    @Override
    public QueueCounts of(QueueState.Moment state) {
      return state.counts();
    }
  }
}
