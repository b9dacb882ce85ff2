package io.ottla.kafka.handler.transaction;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionalId;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Maps transaction results to Kafka errors. Stateless. */
public final class TransactionErrors {
  private TransactionErrors() {}

  /**
   * The response to a coordinator command.
   *
   * @param producer the current producer of the transactional id; present if the error is {@code
   *     NONE}
   */
  public record Outcome(Errors error, Optional<ProducerKey> producer) {}

  /**
   * Runs a command if this broker coordinates the transactional id.
   *
   * @param supportsFenced whether the request version supports {@code PRODUCER_FENCED} (KIP-588)
   */
  public static Outcome run(
      Call<?> call,
      String transactionalId,
      boolean supportsFenced,
      Function<KafkaTransactions, TransactionOutcome> command) {
    ListenerBroker broker = call.broker();
    int group = GroupCoordinators.dataGroupOf(transactionalId, broker.cluster().coordinatorCount());
    if (!broker.isLeaderOf(group)) {
      return new Outcome(Errors.NOT_COORDINATOR, Optional.empty());
    }
    try {
      TransactionOutcome outcome =
          command.apply(call.services().kafkaTransactions(call.permissions()));
      Errors error =
          outcome.result() == TransactionResult.FENCED && supportsFenced
              ? Errors.PRODUCER_FENCED
              : of(outcome.result());
      return new Outcome(
          error, outcome.id().map(TransactionalId::producer).filter(_ -> error == Errors.NONE));
    } catch (ServiceException e) {
      Errors retriable =
          e.code() == ErrorCode.NO_LEADER
              ? Errors.NOT_COORDINATOR
              : Errors.COORDINATOR_LOAD_IN_PROGRESS;
      return new Outcome(of(e.error(), retriable), Optional.empty());
    }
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
      case ServiceResult.Ok<WritePermit>(WritePermit permit) -> of(permit, supportsAbortable);
      case ServiceResult.Rejected<WritePermit>(ServiceError error) -> of(error, retriableError);
    };
  }

  /** Like {@link #ofWrite}, for the coordinator's answer. */
  public static Errors of(WritePermit permit, boolean supportsAbortable) {
    return permit.result() == TransactionResult.NOT_OPEN && supportsAbortable
        ? Errors.TRANSACTION_ABORTABLE
        : of(permit.result());
  }

  /** Like {@link #ofWrite}, for a rejection. */
  public static Errors of(ServiceError error, Errors retriableError) {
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
