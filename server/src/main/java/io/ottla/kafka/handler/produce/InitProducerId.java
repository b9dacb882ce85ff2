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
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import java.util.Optional;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.InitProducerIdResponse;

/**
 * Handles InitProducerId. As in Kafka, a producer without a transactional id always gets a new
 * producer id with epoch 0, regardless of its previous id. A transactional producer gets the next
 * epoch of its transactional id.
 */
final class InitProducerId implements Handler<InitProducerIdRequestData> {
  /** The first version that supports {@code PRODUCER_FENCED}. */
  private static final short PRODUCER_FENCED_VERSION = 4;

  @Override
  public Response handle(Call<InitProducerIdRequestData> call) {
    InitProducerIdResponseData response =
        new InitProducerIdResponseData().setProducerEpoch((short) -1);
    if (call.body().transactionalId() != null) {
      return new Response.Ready(new InitProducerIdResponse(initTransactional(call, response)));
    }

    String cluster = call.broker().cluster().name();
    return new Response.Ready(
        new InitProducerIdResponse(
            switch (ServiceResult.of(
                () -> call.services().allocateProducerId(call.permissions()).allocate(cluster))) {
              case ServiceResult.Ok<Long>(Long id) ->
                  response.setProducerId(id).setProducerEpoch((short) 0);
              case ServiceResult.Rejected<Long>(ServiceError error) ->
                  response.setErrorCode(errorOf(error.code()).code());
            }));
  }

  private static InitProducerIdResponseData initTransactional(
      Call<InitProducerIdRequestData> call, InitProducerIdResponseData response) {
    var request = call.body();
    if (request.transactionTimeoutMs() <= 0
        || request.transactionTimeoutMs() > KafkaTransactions.MAX_TIMEOUT_MS) {
      return response.setErrorCode(Errors.INVALID_TRANSACTION_TIMEOUT.code());
    }
    var command =
        new InitProducer(
            call.permissions().owner(),
            Optional.of(new ProducerKey(request.producerId(), request.producerEpoch()))
                .filter(previous -> previous.producerId() >= 0),
            request.transactionTimeoutMs());
    ServiceResult<TransactionOutcome> result =
        ServiceResult.of(
            () ->
                TransactionErrors.runIfCoordinator(
                    call.broker(),
                    request.transactionalId(),
                    () ->
                        call.services()
                            .kafkaTransactions(call.permissions())
                            .initProducer(
                                call.broker().cluster(), request.transactionalId(), command)));
    Errors error = TransactionErrors.ofCommand(result, call.version() >= PRODUCER_FENCED_VERSION);
    if (error == Errors.NONE
        && result instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome outcome)) {
      ProducerKey producer = outcome.id().orElseThrow().producer();
      response.setProducerId(producer.producerId()).setProducerEpoch(producer.epoch());
    }
    return response.setErrorCode(error.code());
  }

  private static Errors errorOf(ErrorCode code) {
    return switch (code) {
      case FORBIDDEN -> Errors.CLUSTER_AUTHORIZATION_FAILED;
      case NO_LEADER, NOT_COMMITTED, NOT_READY -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> ErrorCodes.of(code);
    };
  }
}
