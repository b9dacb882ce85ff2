package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Appended;
import io.ottla.state.partition.CommandResult.Duplicate;
import io.ottla.state.partition.CommandResult.NotAppended;
import io.ottla.state.partition.CommandResult.SequenceExists;
import io.ottla.state.partition.CommandResult.Unknown;

/** Builds the refusals for shares of one topic that cannot be answered as appended. Immutable. */
record AppendErrors(ServingCluster cluster, Topic topic) {
  /**
   * Returns the refusal for the outcome of a share. Its {@code appended} says whether the share may
   * have been appended.
   */
  ServiceError of(CommandResult outcome, int partition) {
    String where = "partition " + partition + " of topic " + topic.name() + ": ";
    return switch (outcome) {
      case Appended _,
          CommandResult.IdsChecked _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _,
          CommandResult.Done _ ->
          throw new IllegalStateException("an appended share has no refusal");
      case SequenceExists known -> sequenceReused(partition);
      case Duplicate repeated -> throw new IllegalStateException("only finished batches repeat so");
      case Unknown(String detail) ->
          retriable(ErrorCode.NOT_COMMITTED, where + detail).possiblyAppended();
      case NotAppended notAppended -> notAppended(notAppended, where);
    };
  }

  /**
   * Returns the refusal for a partition that has other events of this producer under the same
   * sequence.
   */
  ServiceError sequenceReused(int partition) {
    return ServiceError.of(
            ErrorCode.SEQUENCE_REUSED,
            "partition %d of topic %s has other events of this producer under this sequence"
                .formatted(partition, topic.name()))
        .notAppended();
  }

  /**
   * Returns the refusal for a partition that has these events under the sequence, with other events
   * between them.
   */
  ServiceError appendedAsStream(int partition) {
    return ServiceError.of(
            ErrorCode.SEQUENCE_REUSED,
            ("partition %d of topic %s has these events already, sent as a stream and with others'"
                    + " between them; sent again as a stream they are answered")
                .formatted(partition, topic.name()))
        .possiblyAppended();
  }

  /** Returns the refusal for an id that belongs to another event. */
  ServiceError idReused(String id, int partition) {
    return ServiceError.of(
            ErrorCode.ID_REUSED,
            ("in partition %d of topic %s, the id %s belongs to an event with another key or"
                    + " value: send the same bytes again, or choose another id")
                .formatted(partition, topic.name(), id))
        .with(new ErrorDetail.Id(id))
        .notAppended();
  }

  private ServiceError notAppended(NotAppended outcome, String where) {
    String detail = where + outcome.detail();
    return switch (outcome.reason()) {
      case NO_LEADER, TERM_CHANGED -> retriable(ErrorCode.NO_LEADER, detail).notAppended();
      case OVERLOADED -> retriable(ErrorCode.OVERLOADED, detail).notAppended();
      case TOO_MANY_PRODUCERS -> retriable(ErrorCode.TOO_MANY_PRODUCERS, detail).notAppended();
      case TOO_MANY_DELAYED -> retriable(ErrorCode.TOO_MANY_DELAYED, detail).notAppended();
      case DISK_FULL -> retriable(ErrorCode.DISK_FULL, detail).notAppended();
      case TIMED_OUT, FAILED -> retriable(ErrorCode.NOT_COMMITTED, detail).notAppended();
      case CLOSED -> retriable(ErrorCode.NOT_READY, detail).notAppended();
      case TOO_LARGE -> ServiceError.of(ErrorCode.BATCH_TOO_LARGE, detail).notAppended();
      case INVALID_BATCH -> ServiceError.of(ErrorCode.INVALID_REQUEST, detail).notAppended();
      case SEQUENCE_TOO_OLD ->
          ServiceError.of(ErrorCode.SEQUENCE_TOO_OLD, detail).possiblyAppended();
      case PRODUCER_EXPIRED ->
          ServiceError.of(ErrorCode.PRODUCER_EXPIRED, detail).possiblyAppended();
      case DOES_NOT_APPLY, APPENDED_BEFORE, SEQUENCE_GAP, PRODUCER_FENCED ->
          throw new IllegalStateException("only finished batches are refused so: " + detail);
      case NO_SUCH_PARTITION ->
          cluster.view().topic(topic.id()).isPresent()
              ? retriable(ErrorCode.NOT_READY, where + "it is not ready yet").notAppended()
              : ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " is deleted")
                  .notAppended();
    };
  }

  private static ServiceError retriable(ErrorCode code, String detail) {
    return ServiceError.of(code, detail).retrySoon();
  }
}
