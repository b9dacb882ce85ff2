package io.ottla.cluster.api;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueState.QueueCounts;
import java.util.List;

/**
 * A question to the state of a queue in one partition, which may be asked from another node.
 * Immutable.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface QueueQuery<T> {
  T of(QueueState.View state);

  /**
   * Returns whether the answer only guides a worker, so that it needs no proof. The entry decides.
   */
  default boolean isHint() {
    return this instanceof DueEvents || this instanceof UntilDueMs || this instanceof AwaitsAck;
  }

  @JsonTypeName("due_events")
  record DueEvents(long enough) implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.View state) {
      return state.estimateDueEvents(enough);
    }
  }

  @JsonTypeName("time_until_due")
  record UntilDueMs() implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.View state) {
      return state.timeUntilDueMs();
    }
  }

  @JsonTypeName("holds_lease")
  record HoldsLease(long lease) implements QueueQuery<Boolean> {
    @Override
    public Boolean of(QueueState.View state) {
      return state.hasLease(lease);
    }
  }

  @JsonTypeName("awaits_ack")
  record AwaitsAck(Ack ack) implements QueueQuery<Boolean> {
    @Override
    public Boolean of(QueueState.View state) {
      return state.isAwaitingAck(ack);
    }
  }

  @JsonTypeName("first_overdue")
  record FirstOverdue() implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.View state) {
      return state.firstOverdue();
    }
  }

  @JsonTypeName("first_unfinished")
  record FirstUnfinished() implements QueueQuery<Long> {
    @Override
    public Long of(QueueState.View state) {
      return state.firstUnfinished();
    }
  }

  @JsonTypeName("dead_letters")
  record DeadFrom(long offset) implements QueueQuery<List<DeliveryRange>> {
    @Override
    public List<DeliveryRange> of(QueueState.View state) {
      return state.deadLettersFrom(offset);
    }
  }

  @JsonTypeName("count_events")
  record CountEvents() implements QueueQuery<QueueCounts> {
    @Override
    public QueueCounts of(QueueState.View state) {
      return state.counts();
    }
  }
}
