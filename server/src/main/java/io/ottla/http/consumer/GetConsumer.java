package io.ottla.http.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.consumer.ConsumerDescription;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;
import java.util.function.LongFunction;

/** {@code GET /consumer/{id}}: one consumer. */
public final class GetConsumer implements RequestHandler {
  private final LongFunction<Answer<ConsumerDescription>> describe;

  /** Creates a handler that calls {@code describe}. */
  public GetConsumer(LongFunction<Answer<ConsumerDescription>> describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    ConsumerDescription consumer = RequestHandler.valueOf(describe.apply(ConsumerId.of(request)));
    return Reply.json(200, ConsumerJson.of(consumer));
  }
}
