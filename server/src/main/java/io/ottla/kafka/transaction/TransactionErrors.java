package io.ottla.kafka.transaction;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.store.Outcome.Ruled;
import io.ottla.broker.transact.KafkaTransactions.WriteLeave;
import io.ottla.broker.transaction.TransactionVerdict;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Seat;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Kafka's errors for the verdicts on transactions. Stateless. */
public final class TransactionErrors {
  private TransactionErrors() {}

  /** Takes a step if this broker coordinates the id. */
  public static Answer<Ruled> atCoordinator(Seat seat, String id, Supplier<Answer<Ruled>> step) {
    return seat.leads(GroupCoordinators.dataGroupOf(id, seat.cluster().coordinators()))
        ? step.get()
        : Answer.refused(RefusalCode.NO_LEADER, "another broker coordinates the id");
  }

  /**
   * Returns the error of a step.
   *
   * @param knowsFenced whether the client's version has {@code PRODUCER_FENCED} (KIP-588)
   */
  public static Errors ofStep(Answer<Ruled> answer, boolean knowsFenced) {
    return switch (answer) {
      case Answer.Ok<Ruled>(Ruled ruled) ->
          ruled.verdict() == TransactionVerdict.FENCED && knowsFenced
              ? Errors.PRODUCER_FENCED
              : of(ruled.verdict());
      case Answer.Refused<Ruled>(Refusal refusal) ->
          of(
              refusal,
              refusal.code() == RefusalCode.NO_LEADER
                  ? Errors.NOT_COORDINATOR
                  : Errors.COORDINATOR_LOAD_IN_PROGRESS);
    };
  }

  /**
   * Returns the error of a write of batches or offsets.
   *
   * @param passing the error after which clients send this kind of write again
   */
  public static Errors ofWrite(Answer<WriteLeave> answer, Errors passing) {
    return switch (answer) {
      case Answer.Ok<WriteLeave>(WriteLeave leave) -> of(leave.verdict());
      case Answer.Refused<WriteLeave>(Refusal refusal) -> of(refusal, passing);
    };
  }

  private static Errors of(Refusal refusal, Errors passing) {
    return refusal.code() == RefusalCode.FORBIDDEN
        ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
        : refusal.code().retriable() ? passing : ErrorCodes.of(refusal.code());
  }

  private static Errors of(TransactionVerdict verdict) {
    return switch (verdict) {
      case DONE, REPEATED -> Errors.NONE;
      case BUSY, NEEDS_ID -> Errors.CONCURRENT_TRANSACTIONS;
      case FENCED -> Errors.INVALID_PRODUCER_EPOCH;
      case UNKNOWN_ID -> Errors.INVALID_PRODUCER_ID_MAPPING;
      case NOT_OPEN, SEQUENCE_REUSED, SEQUENCE_TOO_OLD, ALREADY_COMMITTED, LEASE_LOST ->
          Errors.INVALID_TXN_STATE;
    };
  }
}
