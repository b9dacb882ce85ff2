package io.ottla.kafka.handler.transaction;

import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.partition.CommandResult.TransactionOutcome;
import io.ottla.state.transaction.TransactionResult;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Kafka's errors for the verdicts on transactions. Stateless. */
public final class TransactionErrors {
  private TransactionErrors() {}

  /** Takes a step if this broker coordinates the id. */
  public static ServiceResult<TransactionOutcome> atCoordinator(
      ListenerBroker seat, String id, Supplier<ServiceResult<TransactionOutcome>> step) {
    return seat.leads(GroupCoordinators.dataGroupOf(id, seat.cluster().coordinatorCount()))
        ? step.get()
        : ServiceResult.rejected(ErrorCode.NO_LEADER, "another broker coordinates the id");
  }

  /**
   * Returns the error of a step.
   *
   * @param knowsFenced whether the client's version has {@code PRODUCER_FENCED} (KIP-588)
   */
  public static Errors ofStep(ServiceResult<TransactionOutcome> answer, boolean knowsFenced) {
    return switch (answer) {
      case ServiceResult.Ok<TransactionOutcome>(TransactionOutcome ruled) ->
          ruled.result() == TransactionResult.FENCED && knowsFenced
              ? Errors.PRODUCER_FENCED
              : of(ruled.result());
      case ServiceResult.Rejected<TransactionOutcome>(ServiceError refusal) ->
          of(
              refusal,
              refusal.code() == ErrorCode.NO_LEADER
                  ? Errors.NOT_COORDINATOR
                  : Errors.COORDINATOR_LOAD_IN_PROGRESS);
    };
  }

  /**
   * Returns the error of a write of batches or offsets.
   *
   * @param passing the error after which clients send this kind of write again
   */
  public static Errors ofWrite(ServiceResult<WritePermit> answer, Errors passing) {
    return switch (answer) {
      case ServiceResult.Ok<WritePermit>(WritePermit leave) -> of(leave.result());
      case ServiceResult.Rejected<WritePermit>(ServiceError refusal) -> of(refusal, passing);
    };
  }

  private static Errors of(ServiceError refusal, Errors passing) {
    return refusal.code() == ErrorCode.FORBIDDEN
        ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
        : refusal.code().retriable() ? passing : ErrorCodes.of(refusal.code());
  }

  private static Errors of(TransactionResult verdict) {
    return switch (verdict) {
      case DONE, DUPLICATE -> Errors.NONE;
      case BUSY, NEEDS_PRODUCER_ID -> Errors.CONCURRENT_TRANSACTIONS;
      case FENCED -> Errors.INVALID_PRODUCER_EPOCH;
      case UNKNOWN_ID -> Errors.INVALID_PRODUCER_ID_MAPPING;
      case NOT_OPEN, SEQUENCE_REUSED, SEQUENCE_TOO_OLD, ALREADY_COMMITTED, LEASE_LOST ->
          Errors.INVALID_TXN_STATE;
    };
  }
}
