package io.ottla.http.node;

import io.ottla.broker.administer.NodeDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * {@code POST /node/{id}/replace}: gives the place of a lost node to the one that waits to join.
 */
public final class PostReplace implements RequestHandler {
  private static final int MOST_DIGITS = 3;

  private final IntFunction<Answer<List<NodeDescription>>> replace;

  public PostReplace(IntFunction<Answer<List<NodeDescription>>> replace) {
    this.replace = replace;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    String id = request.pathParameter(0);
    boolean isNumber =
        !id.isEmpty()
            && id.length() <= MOST_DIGITS
            && id.chars().allMatch(c -> c >= '0' && c <= '9');
    return switch (replace.apply(isNumber ? Integer.parseInt(id) : 0)) {
      case Answer.Ok<List<NodeDescription>>(List<NodeDescription> nodes) ->
          Reply.json(200, GetNodes.json(nodes));
      case Answer.Refused<List<NodeDescription>> refused ->
          throw new ProblemException(Problem.of(refused.refusal()));
    };
  }
}
