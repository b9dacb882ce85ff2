package io.ottla.kafka.handler.produce;

import io.ottla.kafka.handler.transaction.TransactionErrors;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.transaction.KafkaTransactions;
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
    if (call.body().transactionalId() == null) {
      initIdempotent(call, response);
    } else {
      initTransactional(call, response);
    }
    return new Response.Ready(new InitProducerIdResponse(response));
  }

  private static void initIdempotent(Call<?> call, InitProducerIdResponseData response) {
    String cluster = call.broker().cluster().name();
    try {
      long id = call.services().allocateProducerId(call.permissions()).allocate(cluster);
      response.setProducerId(id).setProducerEpoch((short) 0);
    } catch (ServiceException e) {
      response.setErrorCode(errorOf(e.code()).code());
    }
  }

  private static void initTransactional(
      Call<InitProducerIdRequestData> call, InitProducerIdResponseData response) {
    var request = call.body();
    if (request.transactionTimeoutMs() <= 0
        || request.transactionTimeoutMs() > KafkaTransactions.MAX_TIMEOUT_MS) {
      response.setErrorCode(Errors.INVALID_TRANSACTION_TIMEOUT.code());
      return;
    }
    var command =
        new InitProducer(
            call.permissions().owner(),
            Optional.of(new ProducerKey(request.producerId(), request.producerEpoch()))
                .filter(previous -> previous.producerId() >= 0),
            request.transactionTimeoutMs());
    String id = request.transactionalId();
    TransactionErrors.Outcome outcome =
        TransactionErrors.run(
            call,
            id,
            call.version() >= PRODUCER_FENCED_VERSION,
            service -> service.initProducer(call.broker().cluster(), id, command));
    response.setErrorCode(outcome.error().code());
    if (outcome.error() == Errors.NONE) {
      ProducerKey producer = outcome.producer().orElseThrow();
      response.setProducerId(producer.producerId()).setProducerEpoch(producer.epoch());
    }
  }

  private static Errors errorOf(ErrorCode code) {
    return switch (code) {
      case FORBIDDEN -> Errors.CLUSTER_AUTHORIZATION_FAILED;
      case NO_LEADER, NOT_COMMITTED, NOT_READY -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> ErrorCodes.of(code);
    };
  }
}
