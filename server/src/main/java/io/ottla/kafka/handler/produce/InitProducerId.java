package io.ottla.kafka.handler.produce;

import io.ottla.kafka.handler.transaction.TransactionErrors;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.state.partition.CommandResult.TransactionOutcome;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import java.util.Optional;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.InitProducerIdResponse;

/**
 * Gives a producer the id under which it numbers its batches. Each call gives a new id with epoch
 * 0, whatever id the producer had, as Kafka does. With a transactional id, the producer gets the
 * next epoch of that.
 */
final class InitProducerId implements Handler<InitProducerIdRequestData> {
  /** The first version that knows {@code PRODUCER_FENCED}. */
  private static final short FENCED = 4;

  @Override
  public Response handle(Call<InitProducerIdRequestData> call) {
    InitProducerIdResponseData answer =
        new InitProducerIdResponseData().setProducerEpoch((short) -1);
    if (call.body().transactionalId() != null) {
      return new Response.Ready(new InitProducerIdResponse(enter(call, answer)));
    }

    String cluster = call.seat().cluster().name();
    return new Response.Ready(
        new InitProducerIdResponse(
            switch (call.useCases().allocateProducerId(call.rights()).allocate(cluster)) {
              case ServiceResult.Ok<Long>(Long id) ->
                  answer.setProducerId(id).setProducerEpoch((short) 0);
              case ServiceResult.Rejected<Long>(ServiceError refusal) ->
                  answer.setErrorCode(errorOf(refusal.code()).code());
            }));
  }

  private static InitProducerIdResponseData enter(
      Call<InitProducerIdRequestData> call, InitProducerIdResponseData answer) {
    var asked = call.body();
    if (asked.transactionTimeoutMs() <= 0
        || asked.transactionTimeoutMs() > KafkaTransactions.MAX_TIMEOUT_MS) {
      return answer.setErrorCode(Errors.INVALID_TRANSACTION_TIMEOUT.code());
    }
    var enter =
        new InitProducer(
            Optional.of(new ProducerKey(asked.producerId(), asked.producerEpoch()))
                .filter(had -> had.producerId() >= 0),
            asked.transactionTimeoutMs());
    ServiceResult<TransactionOutcome> entered =
        TransactionErrors.atCoordinator(
            call.seat(),
            asked.transactionalId(),
            () ->
                call.useCases()
                    .kafkaTransactions(call.rights())
                    .initProducer(call.seat().cluster(), asked.transactionalId(), enter));
    Errors error = TransactionErrors.ofStep(entered, call.version() >= FENCED);
    if (error == Errors.NONE
        && entered instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome ruled)) {
      ProducerKey given = ruled.id().orElseThrow().producer();
      answer.setProducerId(given.producerId()).setProducerEpoch(given.epoch());
    }
    return answer.setErrorCode(error.code());
  }

  private static Errors errorOf(ErrorCode code) {
    return switch (code) {
      case FORBIDDEN -> Errors.CLUSTER_AUTHORIZATION_FAILED;
      case NO_LEADER, NOT_COMMITTED, NOT_READY -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> ErrorCodes.of(code);
    };
  }
}
