package io.ottla.cluster.api;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueState.QueueCounts;
import java.util.List;

/**
 * A question to the state of a queue in one partition, which may be asked from another node.
 * Immutable.
 */
public sealed interface QueueQuery<T> {
  T of(QueueState.Moment state);

  /**
   * Returns whether the answer only guides a worker, so that it needs no proof. The entry decides.
   */
  @JsonIgnore
  default boolean isHint() {
    return this instanceof DueEvents || this instanceof UntilDueMs || this instanceof AwaitsAck;
  }

  record DueEvents(long enough) implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.dueEvents(enough);
    }
  }

  record UntilDueMs() implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.untilDueMs();
    }
  }

  record HoldsLease(long lease) implements QueueQuery<Boolean> {
    @Override
    public Boolean of(QueueState.Moment state) {
      return state.holds(lease);
    }
  }

  record AwaitsAck(Ack ack) implements QueueQuery<Boolean> {
    @Override
    public Boolean of(QueueState.Moment state) {
      return state.awaits(ack);
    }
  }

  record FirstOverdue() implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.firstOverdue();
    }
  }

  record FirstUnfinished() implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.Moment state) {
      return state.firstUnfinished();
    }
  }

  record DeadFrom(long offset) implements QueueQuery<List<DeliveryRange>> {
    @Override
    public List<DeliveryRange> of(QueueState.Moment state) {
      return state.deadFrom(offset);
    }
  }

  record CountEvents() implements QueueQuery<QueueCounts> {
    @Override
    public QueueCounts of(QueueState.Moment state) {
      return state.counts();
    }
  }
}
