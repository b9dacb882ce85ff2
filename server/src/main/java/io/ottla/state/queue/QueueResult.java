package io.ottla.state.queue;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.queue.QueueCommand.Ack;
import java.util.List;

/** The result of a {@link QueueCommand}, which is the same on all replicas. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface QueueResult {
  /**
   * The result of a {@link QueueCommand.AckAndTake}.
   *
   * @param settledEvents the number of events that the acknowledgements affected
   * @param staleAcks the acknowledgements that covered unfinished events not held by their lease,
   *     and those that disagree with how their events have finished
   * @param delivered the ranges assigned to the command's lease, in offset order
   * @param expedited the delivered events for which the due time in the record no longer applies
   * @param isSuspect whether the one delivered event may have crashed its workers. It must then be
   *     deferred if another partition of the queue {@linkplain QueueView#hasSuspectInFlight has one
   *     in flight}
   */
  @JsonTypeName("ack_and_take")
  record AckAndTakeResult(
      long settledEvents,
      List<Ack> staleAcks,
      List<DeliveryRange> delivered,
      List<DeliveryRange> expedited,
      boolean isSuspect)
      implements QueueResult {}

  /**
   * The result of a {@link QueueCommand.ChangeJob}.
   *
   * @param isChanged false if the job's state did not allow the change
   */
  @JsonTypeName("change_job")
  record ChangeJobResult(boolean isChanged) implements QueueResult {}

  /**
   * The result of a {@link Reschedule}.
   *
   * @param offsets the jobs that were changed
   */
  @JsonTypeName("reschedule")
  record RescheduleResult(List<Long> offsets) implements QueueResult {}

  /**
   * The result of a {@link QueueCommand.ClearKey}.
   *
   * @param deadLetters the number of events that were dead-lettered immediately
   * @param isComplete whether the key's unscanned events will be dead-lettered too. If not, the
   *     command must be repeated to cover them
   */
  @JsonTypeName("clear_key")
  record ClearKeyResult(long deadLetters, boolean isComplete) implements QueueResult {
    /** Combines the results of two partitions. */
    public ClearKeyResult plus(ClearKeyResult other) {
      return new ClearKeyResult(deadLetters + other.deadLetters, isComplete && other.isComplete);
    }
  }

  /**
   * The result of a {@link Resend} or {@link Backfill} for which there was space.
   *
   * @param returned the number of events that were returned to the queue
   * @param unfinished the number of events that were ignored because they are still unfinished
   */
  @JsonTypeName("resend")
  record ResendResult(long returned, long unfinished) implements QueueResult {}

  /** The plan that a {@link Resend.InScope} has carried out. */
  @JsonTypeName("resend_in_scope")
  record ResendInScopeResult(Resend.Plan plan) implements QueueResult {}

  /**
   * The result of a {@link CancelErased}.
   *
   * @param remaining the jobs that stay in the state for lack of memory, until a take skips them
   */
  @JsonTypeName("cancel_erased")
  record CancelErasedResult(long cancelled, long remaining) implements QueueResult {
    public static final CancelErasedResult NONE = new CancelErasedResult(0, 0);

    public CancelErasedResult plus(CancelErasedResult other) {
      return new CancelErasedResult(cancelled + other.cancelled, remaining + other.remaining);
    }
  }

  /**
   * The queue has no space for more requeued events. A {@link Resend} or {@link Backfill} has
   * changed nothing. A redrive in a legacy state has returned the dead letters that fit, and left
   * the others.
   */
  @JsonTypeName("no_space")
  record NoSpace() implements QueueResult {}
}
