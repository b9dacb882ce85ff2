package io.ottla.http.group;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.consumer.DescribeGroups.Which;
import io.ottla.broker.consumer.GroupDescription.Summary;
import io.ottla.broker.consumer.GroupSummary;
import io.ottla.http.form.Fields;
import io.ottla.http.form.SummaryView;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * {@code GET /group}: the consumer groups of a cluster, or of all clusters. With {@code all}, it
 * includes the groups that belong to a single, inactive consumer.
 */
public final class GetGroups implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster", "all", SummaryView.FIELD);

  private final BiFunction<Optional<String>, Which, Answer<List<Summary>>> list;
  private final BiFunction<Optional<String>, Which, Answer<List<GroupSummary>>> summarize;

  /** The answer. */
  private record Groups(List<Listed> groups) {}

  /**
   * A group in the list.
   *
   * @param members the number of active members
   */
  private record Listed(String group, String cluster, String state, int generation, int members) {
    static Listed of(Summary group) {
      return new Listed(
          group.group(),
          group.cluster(),
          GroupJson.state(group),
          group.generation(),
          group.members());
    }
  }

  /** The answer with topics and lags. */
  private record Summaries(List<Summarized> groups) {}

  /**
   * A group in the list of summaries.
   *
   * @param lag null if it is not known
   */
  private record Summarized(
      String group,
      String cluster,
      String state,
      int generation,
      int members,
      List<String> topics,
      OptionalLong lag) {
    static Summarized of(GroupSummary group) {
      Listed listed = Listed.of(group.summary());
      return new Summarized(
          listed.group,
          listed.cluster,
          listed.state,
          listed.generation,
          listed.members,
          group.topics(),
          group.lag());
    }
  }

  /** Creates a handler that calls {@code summarize} if a request asks for topics and lags. */
  public GetGroups(
      BiFunction<Optional<String>, Which, Answer<List<Summary>>> list,
      BiFunction<Optional<String>, Which, Answer<List<GroupSummary>>> summarize) {
    this.list = list;
    this.summarize = summarize;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    Optional<String> cluster = fields.text("cluster");
    Which which = fields.bool("all").orElse(false) ? Which.ALL : Which.USED;
    if (SummaryView.isAsked(fields)) {
      List<GroupSummary> groups = RequestHandler.valueOf(summarize.apply(cluster, which));
      return Reply.json(200, new Summaries(groups.stream().map(Summarized::of).toList()));
    }
    List<Summary> groups = RequestHandler.valueOf(list.apply(cluster, which));
    return Reply.json(200, new Groups(groups.stream().map(Listed::of).toList()));
  }
}
