package io.ottla.service.queue;

import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueState;
import java.time.Instant;

/** What a request does to the jobs that it selects. Immutable. */
public sealed interface JobAction {
  /** Cancels waiting jobs and dead letters. */
  static JobAction cancel() {
    return new SetDueTime(QueueState.NEVER);
  }

  /** Returns dead letters to their queue. */
  static JobAction redrive() {
    return new Settle(AckType.REDRIVE);
  }

  /** Removes dead letters. */
  static JobAction discard() {
    return new Settle(AckType.DISCARD);
  }

  /**
   * Reschedules waiting jobs, or cancels them.
   *
   * @param dueMs in epoch milliseconds, 0 for now, or {@link QueueState#NEVER} to cancel
   */
  record SetDueTime(long dueMs) implements JobAction {}

  /** Redrives or discards dead letters. */
  record Settle(AckType type) implements JobAction {}

  /** Returns whether the action can change jobs in a state. */
  default boolean appliesTo(JobState state) {
    return switch (this) {
      case SetDueTime _ -> state.isWaiting() || (state == JobState.DEAD && equals(cancel()));
      case Settle _ -> state == JobState.DEAD;
    };
  }

  /**
   * Returns whether the action would change a job. Rescheduling does not if the job has no attempt
   * left, or is to run now and is due already.
   */
  default boolean appliesTo(Job job) {
    if (this instanceof SetDueTime(long dueMs) && !equals(cancel())) {
      return appliesTo(job.state()) && !job.isExhausted() && (dueMs > 0 || job.dueAt().isPresent());
    }
    return appliesTo(job.state());
  }

  /** Returns the action's name in messages. */
  default String verb() {
    return switch (this) {
      case SetDueTime _ -> equals(cancel()) ? "cancel" : "reschedule";
      case Settle _ -> equals(redrive()) ? "redrive" : "discard";
    };
  }

  /** Returns the type of the action's audit entry. */
  default OperationType operation() {
    return switch (this) {
      case SetDueTime _ ->
          equals(cancel()) ? OperationType.JOB_CANCEL : OperationType.JOB_RESCHEDULE;
      case Settle _ ->
          equals(redrive()) ? OperationType.DEAD_LETTER_REDRIVE : OperationType.DEAD_LETTER_DISCARD;
    };
  }

  /** Adds the new due time, if there is one, to an audit entry. */
  default AuditedOperation describe(AuditedOperation audit) {
    return this instanceof SetDueTime(long dueMs) && !equals(cancel())
        ? audit.with("due_at", dueMs == 0 ? "now" : Instant.ofEpochMilli(dueMs).toString())
        : audit;
  }
}
