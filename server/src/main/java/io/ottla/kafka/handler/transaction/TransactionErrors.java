package io.ottla.kafka.handler.transaction;

import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.transaction.TransactionResult;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Maps transaction results to Kafka errors. Stateless. */
public final class TransactionErrors {
  private TransactionErrors() {}

  /**
   * Runs the command if this broker coordinates the transactional id, and otherwise rejects it with
   * {@code NO_LEADER}.
   */
  public static TransactionOutcome runIfCoordinator(
      ListenerBroker broker, String transactionalId, Supplier<TransactionOutcome> command) {
    if (!broker.isLeaderOf(
        GroupCoordinators.dataGroupOf(transactionalId, broker.cluster().coordinatorCount()))) {
      throw new ServiceException(
          ErrorCode.NO_LEADER, "this broker is not the coordinator for the transactional id");
    }
    return command.get();
  }

  /**
   * Returns the error for a coordinator command, or {@code NONE} on success.
   *
   * @param supportsFenced whether the request version supports {@code PRODUCER_FENCED} (KIP-588)
   */
  public static Errors ofCommand(ServiceResult<TransactionOutcome> result, boolean supportsFenced) {
    return switch (result) {
      case ServiceResult.Ok<TransactionOutcome>(TransactionOutcome outcome) ->
          outcome.result() == TransactionResult.FENCED && supportsFenced
              ? Errors.PRODUCER_FENCED
              : of(outcome.result());
      case ServiceResult.Rejected<TransactionOutcome>(ServiceError error) ->
          of(
              error,
              error.code() == ErrorCode.NO_LEADER
                  ? Errors.NOT_COORDINATOR
                  : Errors.COORDINATOR_LOAD_IN_PROGRESS);
    };
  }

  /**
   * Returns the error for a transactional write of batches or offsets, or {@code NONE} if the write
   * may proceed.
   *
   * @param retriableError the error for transient failures, which must make clients retry this type
   *     of write
   * @param supportsAbortable whether the request version supports {@code TRANSACTION_ABORTABLE}
   *     (KIP-890)
   */
  public static Errors ofWrite(
      ServiceResult<WritePermit> result, Errors retriableError, boolean supportsAbortable) {
    return switch (result) {
      case ServiceResult.Ok<WritePermit>(WritePermit permit) ->
          permit.result() == TransactionResult.NOT_OPEN && supportsAbortable
              ? Errors.TRANSACTION_ABORTABLE
              : of(permit.result());
      case ServiceResult.Rejected<WritePermit>(ServiceError error) -> of(error, retriableError);
    };
  }

  private static Errors of(ServiceError error, Errors retriableError) {
    return error.code() == ErrorCode.FORBIDDEN
        ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
        : error.code().retriable() ? retriableError : ErrorCodes.of(error.code());
  }

  private static Errors of(TransactionResult result) {
    return switch (result) {
      case DONE, DUPLICATE -> Errors.NONE;
      case BUSY, NEEDS_PRODUCER_ID -> Errors.CONCURRENT_TRANSACTIONS;
      case FENCED -> Errors.INVALID_PRODUCER_EPOCH;
      case UNKNOWN_ID -> Errors.INVALID_PRODUCER_ID_MAPPING;
      case NOT_OPEN,
          SEQUENCE_REUSED,
          SEQUENCE_TOO_OLD,
          KEY_REUSED,
          EVENTS_LOST,
          STALE_CURSOR,
          LEASE_LOST,
          ALREADY_COMMITTED ->
          Errors.INVALID_TXN_STATE;
    };
  }
}
