package io.ottla.http.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.consumer.ConsumerMembership;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;
import java.util.function.LongFunction;

/** {@code POST /consumer/{id}/heartbeat}: keeps a consumer's session alive. */
public final class PostHeartbeat implements RequestHandler {
  private final LongFunction<Answer<ConsumerMembership>> beat;

  /** Creates a handler that calls {@code beat}. */
  public PostHeartbeat(LongFunction<Answer<ConsumerMembership>> beat) {
    this.beat = beat;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    return Reply.json(200, RequestHandler.valueOf(beat.apply(ConsumerId.of(request))));
  }
}
