package io.ottla.broker.produce;

import io.ottla.broker.answer.Fact;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.Outcome.Appended;
import io.ottla.broker.store.Outcome.Known;
import io.ottla.broker.store.Outcome.NotAppended;
import io.ottla.broker.store.Outcome.Repeated;
import io.ottla.broker.store.Outcome.Unknown;
import io.ottla.metadata.Topic;

/** Builds the refusals for shares of one topic that cannot be answered as appended. Immutable. */
record AppendRefusals(ServingCluster cluster, Topic topic) {
  /**
   * Returns the refusal for the outcome of a share. Its {@code appended} says whether the share may
   * have been appended.
   */
  Refusal of(Outcome outcome, int partition) {
    String where = "partition " + partition + " of topic " + topic.name() + ": ";
    return switch (outcome) {
      case Appended _, Outcome.ByIds _, Outcome.Worked _, Outcome.Ruled _, Outcome.Done _ ->
          throw new IllegalStateException("an appended share has no refusal");
      case Known known -> sequenceReused(partition);
      case Repeated repeated -> throw new IllegalStateException("only finished batches repeat so");
      case Unknown(String detail) ->
          retriable(RefusalCode.NOT_COMMITTED, where + detail).perhapsAppended();
      case NotAppended notAppended -> notAppended(notAppended, where);
    };
  }

  /**
   * Returns the refusal for a partition that has other events of this producer under the same
   * sequence.
   */
  Refusal sequenceReused(int partition) {
    return Refusal.of(
            RefusalCode.SEQUENCE_REUSED,
            "partition %d of topic %s has other events of this producer under this sequence"
                .formatted(partition, topic.name()))
        .notAppended();
  }

  /**
   * Returns the refusal for a partition that has these events under the sequence, with other events
   * between them.
   */
  Refusal appendedAsStream(int partition) {
    return Refusal.of(
            RefusalCode.SEQUENCE_REUSED,
            ("partition %d of topic %s has these events already, sent as a stream and with others'"
                    + " between them; sent again as a stream they are answered")
                .formatted(partition, topic.name()))
        .perhapsAppended();
  }

  /** Returns the refusal for an id that belongs to another event. */
  Refusal idReused(String id, int partition) {
    return Refusal.of(
            RefusalCode.ID_REUSED,
            ("in partition %d of topic %s, the id %s belongs to an event with another key or"
                    + " value: send the same bytes again, or choose another id")
                .formatted(partition, topic.name(), id))
        .with(new Fact.Id(id))
        .notAppended();
  }

  private Refusal notAppended(NotAppended outcome, String where) {
    String detail = where + outcome.detail();
    return switch (outcome.reason()) {
      case NO_LEADER, TERM_CHANGED -> retriable(RefusalCode.NO_LEADER, detail).notAppended();
      case OVERLOADED -> retriable(RefusalCode.OVERLOADED, detail).notAppended();
      case TOO_MANY_PRODUCERS -> retriable(RefusalCode.TOO_MANY_PRODUCERS, detail).notAppended();
      case TOO_MANY_DELAYED -> retriable(RefusalCode.TOO_MANY_DELAYED, detail).notAppended();
      case DISK_FULL -> retriable(RefusalCode.DISK_FULL, detail).notAppended();
      case TIMED_OUT, FAILED -> retriable(RefusalCode.NOT_COMMITTED, detail).notAppended();
      case CLOSED -> retriable(RefusalCode.NOT_READY, detail).notAppended();
      case TOO_LARGE -> Refusal.of(RefusalCode.BATCH_TOO_LARGE, detail).notAppended();
      case INVALID_BATCH -> Refusal.of(RefusalCode.INVALID_REQUEST, detail).notAppended();
      case SEQUENCE_TOO_OLD -> Refusal.of(RefusalCode.SEQUENCE_TOO_OLD, detail).perhapsAppended();
      case PRODUCER_EXPIRED -> Refusal.of(RefusalCode.PRODUCER_EXPIRED, detail).perhapsAppended();
      case DOES_NOT_APPLY, APPENDED_BEFORE, SEQUENCE_GAP, PRODUCER_FENCED ->
          throw new IllegalStateException("only finished batches are refused so: " + detail);
      case NO_SUCH_PARTITION ->
          cluster.view().topic(topic.id()).isPresent()
              ? retriable(RefusalCode.NOT_READY, where + "it is not ready yet").notAppended()
              : Refusal.of(RefusalCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " is deleted")
                  .notAppended();
    };
  }

  private static Refusal retriable(RefusalCode code, String detail) {
    return Refusal.of(code, detail).retrySoon();
  }
}
