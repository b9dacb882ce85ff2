package io.ottla.http.cluster;

import io.ottla.broker.administer.ClusterDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.http.form.SummaryView;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;
import java.util.function.Function;

/** {@code GET /cluster/{name}}: a cluster with its topics, or without them. */
public final class GetCluster implements RequestHandler {
  private static final Set<String> KNOWN = Set.of(SummaryView.FIELD);

  private final Function<String, Answer<ClusterDescription>> describe;
  private final Function<String, Answer<ClusterDescription>> outline;

  /** Creates a handler that calls {@code outline} if a request asks for no topics. */
  public GetCluster(
      Function<String, Answer<ClusterDescription>> describe,
      Function<String, Answer<ClusterDescription>> outline) {
    this.describe = describe;
    this.outline = outline;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    var asked = SummaryView.isAsked(request.fields(KNOWN)) ? outline : describe;
    ClusterDescription cluster = RequestHandler.valueOf(asked.apply(request.pathParameter(0)));
    return Reply.json(200, ClusterJson.of(cluster));
  }
}
