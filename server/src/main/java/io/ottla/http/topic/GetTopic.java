package io.ottla.http.topic;

import io.ottla.broker.administer.TopicDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/** {@code GET /topic/{name}}: one topic with its partitions and their replicas. */
public final class GetTopic implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster");

  private final BiFunction<Optional<String>, String, Answer<TopicDescription>> describe;

  /** Creates a handler that calls {@code describe}. */
  public GetTopic(BiFunction<Optional<String>, String, Answer<TopicDescription>> describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(KNOWN).text("cluster");
    TopicDescription topic =
        RequestHandler.valueOf(describe.apply(cluster, request.pathParameter(0)));
    return Reply.json(200, TopicJson.of(topic));
  }
}
