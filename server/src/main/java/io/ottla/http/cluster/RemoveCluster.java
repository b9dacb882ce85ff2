package io.ottla.http.cluster;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;
import java.util.function.Function;

/** {@code DELETE /cluster/{name}}: removes a cluster and its directory. */
public final class RemoveCluster implements RequestHandler {
  private final Function<String, Answer<Done>> delete;

  /** Creates a handler that calls {@code delete}. */
  public RemoveCluster(Function<String, Answer<Done>> delete) {
    this.delete = delete;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    RequestHandler.valueOf(delete.apply(request.pathParameter(0)));
    return Reply.noContent();
  }
}
