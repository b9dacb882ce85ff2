package io.ottla.kafka.produce;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.InitProducerIdResponse;

/**
 * Gives a producer the id under which it numbers its batches. Each call gives a new id with epoch
 * 0, whatever id the producer had, as Kafka does. There are no transactions yet, so a producer that
 * wants them is refused for good.
 */
final class InitProducerId implements Handler<InitProducerIdRequestData> {
  @Override
  public Response handle(Call<InitProducerIdRequestData> call) {
    InitProducerIdResponseData answer =
        new InitProducerIdResponseData().setProducerEpoch((short) -1);
    if (call.body().transactionalId() != null) {
      return new Response.Ready(
          new InitProducerIdResponse(answer.setErrorCode(Errors.UNSUPPORTED_VERSION.code())));
    }

    String cluster = call.seat().cluster().name();
    return new Response.Ready(
        new InitProducerIdResponse(
            switch (call.useCases().allocateProducerId(call.rights()).allocate(cluster)) {
              case Answer.Ok<Long>(Long id) -> answer.setProducerId(id).setProducerEpoch((short) 0);
              case Answer.Refused<Long>(Refusal refusal) ->
                  answer.setErrorCode(errorOf(refusal.code()).code());
            }));
  }

  private static Errors errorOf(RefusalCode code) {
    return switch (code) {
      case FORBIDDEN -> Errors.CLUSTER_AUTHORIZATION_FAILED;
      case NO_LEADER, NOT_COMMITTED, NOT_READY -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> ErrorCodes.of(code);
    };
  }
}
