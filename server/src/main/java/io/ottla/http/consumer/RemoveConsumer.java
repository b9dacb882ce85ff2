package io.ottla.http.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;
import java.util.function.LongFunction;

/** {@code DELETE /consumer/{id}}: takes a consumer out of its group and forgets it. */
public final class RemoveConsumer implements RequestHandler {
  private final LongFunction<Answer<Done>> delete;

  /** Creates a handler that calls {@code delete}. */
  public RemoveConsumer(LongFunction<Answer<Done>> delete) {
    this.delete = delete;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    RequestHandler.valueOf(delete.apply(ConsumerId.of(request)));
    return Reply.noContent();
  }
}
