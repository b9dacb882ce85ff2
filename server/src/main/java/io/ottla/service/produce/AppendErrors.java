package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.Duplicate;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.SequenceExists;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.IdWindow.JobLoss;

/** Translates failed partition appends of one topic into service errors. Immutable. */
record AppendErrors(ServingCluster cluster, Topic topic) {
  /**
   * Returns the error for a failed append. Its {@code may_be_appended} field indicates whether the
   * events may have been appended anyway.
   */
  ServiceError toError(CommandResult outcome, int partition) {
    String prefix = "partition " + partition + " of topic " + topic.name() + ": ";
    return switch (outcome) {
      case Appended _,
          CommandResult.IdsChecked _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _,
          CommandResult.Done _ ->
          throw new IllegalStateException("a successful append has no error");
      case SequenceExists existing -> sequenceReused(partition);
      case Duplicate duplicate ->
          throw new IllegalStateException(
              "a Duplicate result is expected only for client-built batches");
      case Unknown(String detail) ->
          retriable(ErrorCode.NOT_COMMITTED, prefix + detail).possiblyAppended();
      case CommandResult.OverLimit(var exceeded)
          when exceeded.kind() == StateKind.EVENT_IDS && exceeded.canNeverFit() ->
          ServiceError.of(
                  ErrorCode.BATCH_TOO_LARGE,
                  prefix
                      + "the batch has more ids than the limit on event_ids can hold; send smaller"
                      + " batches, or raise the server's --memory")
              .notAppended();
      case CommandResult.OverLimit(var exceeded) -> cluster.reject(exceeded).notAppended();
      case NotAppended notAppended -> notAppended(notAppended, prefix);
    };
  }

  /**
   * Returns the error for a sequence number that the producer has already used for different events
   * in the partition.
   */
  ServiceError sequenceReused(int partition) {
    return ServiceError.of(
            ErrorCode.SEQUENCE_REUSED,
            ("partition %d of topic %s already has different events with this producer id and"
                    + " sequence")
                .formatted(partition, topic.name()))
        .notAppended();
  }

  /**
   * Returns the error for a retry of events that were first uploaded as a stream, and whose offsets
   * are not contiguous.
   */
  ServiceError appendedAsStream(int partition) {
    return ServiceError.of(
            ErrorCode.SEQUENCE_REUSED,
            ("partition %d of topic %s already has these events from a streaming upload,"
                    + " interleaved with other events; retry as a stream to get the result")
                .formatted(partition, topic.name()))
        .possiblyAppended();
  }

  /** Returns the error for an event id that was already used for a different event. */
  ServiceError idReused(String id, int partition) {
    return ServiceError.of(
            ErrorCode.ID_REUSED,
            ("in partition %d of topic %s, id %s was already used for an event with a"
                    + " different key, value or delay: resend the same event, or use another id")
                .formatted(partition, topic.name(), id))
        .with(new ErrorDetail.Id(id))
        .notAppended();
  }

  /**
   * Returns the error for an event id whose job has left a queue, and cannot be replaced.
   *
   * @param isRetry whether the event has the timestamp of the original
   */
  ServiceError jobLost(String id, JobLoss loss, boolean isRetry) {
    String explanation;
    if (loss != JobLoss.CANCELLED) {
      explanation = "was discarded or has expired: to run it again, use another id";
    } else if (isRetry) {
      explanation =
          "was cancelled, and this event is a retry: to replace the job, send another timestamp";
    } else {
      explanation =
          "was cancelled in one queue, but another queue still has it: cancel it there too, or use"
              + " another id";
    }
    return ServiceError.of(
            ErrorCode.ID_REUSED,
            "in topic %s, the job with id %s %s".formatted(topic.name(), id, explanation))
        .with(new ErrorDetail.Id(id))
        .notAppended();
  }

  private ServiceError notAppended(NotAppended outcome, String prefix) {
    String detail = prefix + outcome.detail();
    return switch (outcome.reason()) {
      case NO_LEADER, TERM_CHANGED -> retriable(ErrorCode.NO_LEADER, detail).notAppended();
      case OVERLOADED -> retriable(ErrorCode.OVERLOADED, detail).notAppended();
      case DISK_FULL -> retriable(ErrorCode.DISK_FULL, detail).notAppended();
      case TIMED_OUT, FAILED -> retriable(ErrorCode.NOT_COMMITTED, detail).notAppended();
      case CLOSED, STALE_PARTITION_COUNT, IDS_NOT_CHECKED ->
          retriable(ErrorCode.NOT_READY, detail).notAppended();
      case TOO_LARGE -> ServiceError.of(ErrorCode.BATCH_TOO_LARGE, detail).notAppended();
      case INVALID_BATCH -> ServiceError.of(ErrorCode.INVALID_REQUEST, detail).notAppended();
      case SEQUENCE_TOO_OLD ->
          ServiceError.of(ErrorCode.SEQUENCE_TOO_OLD, detail).possiblyAppended();
      case PRODUCER_EXPIRED ->
          ServiceError.of(ErrorCode.PRODUCER_EXPIRED, detail).possiblyAppended();
      case DOES_NOT_APPLY, APPENDED_BEFORE, SEQUENCE_GAP, PRODUCER_FENCED ->
          throw new IllegalStateException(
              "this rejection is expected only for client-built batches: " + detail);
      case NO_SUCH_PARTITION ->
          cluster.view().topic(topic.id()).isPresent()
              ? retriable(ErrorCode.NOT_READY, prefix + "the partition is not ready yet")
                  .notAppended()
              : ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " was deleted")
                  .notAppended();
    };
  }

  private static ServiceError retriable(ErrorCode code, String detail) {
    return ServiceError.of(code, detail).retrySoon();
  }
}
