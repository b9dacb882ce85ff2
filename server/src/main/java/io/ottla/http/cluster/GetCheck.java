package io.ottla.http.cluster;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.check.CheckCluster;
import io.ottla.broker.check.CheckCursor;
import io.ottla.broker.check.ClusterCheck;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * {@code GET /cluster/{name}/check}: tells whether the replicas of a cluster hold the same data.
 */
public final class GetCheck implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("topic", "cursor", "timeout_ms");
  private static final int DEFAULT_TIMEOUT_MS = 10_000;
  private static final int MAX_TIMEOUT_MS = 50_000;

  private final Function<CheckCluster.Request, Answer<ClusterCheck>> check;

  /** Creates a handler that calls {@code check}. */
  public GetCheck(Function<CheckCluster.Request, Answer<ClusterCheck>> check) {
    this.check = check;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    Optional<String> text = fields.text("cursor");
    Optional<CheckCursor> cursor = text.flatMap(CheckCursor::parse);
    if (text.isPresent() && cursor.isEmpty()) {
      throw fields.invalid("cursor", "must be the cursor of an answer before");
    }
    int timeoutMs = fields.integer("timeout_ms", 1, MAX_TIMEOUT_MS).orElse(DEFAULT_TIMEOUT_MS);
    ClusterCheck found =
        RequestHandler.valueOf(
            check.apply(
                new CheckCluster.Request(
                    request.pathParameter(0),
                    fields.text("topic"),
                    cursor,
                    Duration.ofMillis(timeoutMs))));
    return Reply.json(200, CheckJson.of(found));
  }
}
