package io.ottla.http.topic;

import io.ottla.broker.administer.TopicDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.observe.TopicSummary;
import io.ottla.http.form.Fields;
import io.ottla.http.form.SummaryView;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * {@code GET /topic}: the topics of a cluster, or of all clusters. Each has its partitions and
 * replicas, or only their sums.
 */
public final class GetTopics implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster", SummaryView.FIELD);

  private final Function<Optional<String>, Answer<List<TopicDescription>>> describe;
  private final Function<Optional<String>, Answer<List<TopicSummary>>> summarize;

  /** The answer. */
  private record Topics(List<TopicJson> topics) {}

  /** The answer with sums. */
  private record Summaries(List<TopicSummaryJson> topics) {}

  /** Creates a handler that calls {@code summarize} if a request asks for sums. */
  public GetTopics(
      Function<Optional<String>, Answer<List<TopicDescription>>> describe,
      Function<Optional<String>, Answer<List<TopicSummary>>> summarize) {
    this.describe = describe;
    this.summarize = summarize;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    Optional<String> cluster = fields.text("cluster");
    if (SummaryView.isAsked(fields)) {
      List<TopicSummary> topics = RequestHandler.valueOf(summarize.apply(cluster));
      return Reply.json(200, new Summaries(topics.stream().map(TopicSummaryJson::of).toList()));
    }
    List<TopicDescription> topics = RequestHandler.valueOf(describe.apply(cluster));
    return Reply.json(200, new Topics(topics.stream().map(TopicJson::of).toList()));
  }
}
