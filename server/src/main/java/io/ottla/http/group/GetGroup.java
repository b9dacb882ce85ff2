package io.ottla.http.group;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.consumer.GroupDescription;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/** {@code GET /group/{name}}: one consumer group with its members and its progress. */
public final class GetGroup implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster");

  private final BiFunction<Optional<String>, String, Answer<GroupDescription>> describe;

  /** Creates a handler that calls {@code describe}. */
  public GetGroup(BiFunction<Optional<String>, String, Answer<GroupDescription>> describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(KNOWN).text("cluster");
    GroupDescription group =
        RequestHandler.valueOf(describe.apply(cluster, request.pathParameter(0)));
    return Reply.json(200, GroupJson.of(group));
  }
}
