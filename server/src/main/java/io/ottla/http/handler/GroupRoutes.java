package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.monitoring.SummarizeGroups.GroupSummary;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The routes of consumer groups. Thread-safe. */
public final class GroupRoutes {

  private final Services use;

  public GroupRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.listing("/group", this::list).needs(DESCRIBE),
        Route.listing("/group/{name}", this::describe).ofNode().needs(DESCRIBE),
        Route.of("DELETE", "/group/{name}", this::delete).ofNode().needs(OPERATE));
  }

  record ListedGroups(List<ListedGroup> groups) {}

  /**
   * A group in the list.
   *
   * @param members the number of active members
   */
  record ListedGroup(String group, String cluster, String state, int generation, int members) {
    static ListedGroup of(Summary group) {
      return new ListedGroup(
          group.group(),
          group.cluster(),
          GroupJson.state(group),
          group.generation(),
          group.members());
    }
  }

  /** The answer with topics and lags. */
  record GroupSummaries(List<GroupSummaryJson> groups) {}

  /**
   * A group in the list of summaries.
   *
   * @param lag null if it is not known
   */
  record GroupSummaryJson(
      String group,
      String cluster,
      String state,
      int generation,
      int members,
      List<String> topics,
      OptionalLong lag,
      OptionalLong lagMs,
      List<Long> recentLags,
      long idleMs) {
    static GroupSummaryJson of(GroupSummary group) {
      ListedGroup listed = ListedGroup.of(group.summary());
      return new GroupSummaryJson(
          listed.group,
          listed.cluster,
          listed.state,
          listed.generation,
          listed.members,
          group.topics(),
          group.lag(),
          group.lagMs(),
          group.recentLags(),
          group.idleMs());
    }
  }

  /**
   * {@code GET /group}: the consumer groups of a cluster, or of all clusters. With {@code all}, it
   * includes the groups that belong to a single, inactive consumer.
   */
  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", "all", "topic", SummaryView.FIELD));
    Optional<String> cluster = fields.text("cluster");
    GroupFilter which = fields.bool("all").orElse(false) ? GroupFilter.ALL : GroupFilter.IN_USE;
    if (SummaryView.isAsked(fields) || fields.has("topic")) {
      List<GroupSummary> groups =
          orProblem(
              use.summarizeGroups(request.rights()).list(cluster, which, fields.text("topic")));
      return Reply.json(
          200, new GroupSummaries(groups.stream().map(GroupSummaryJson::of).toList()));
    }
    List<Summary> groups = orProblem(use.describeGroups(request.rights()).list(cluster, which));
    return Reply.json(200, new ListedGroups(groups.stream().map(ListedGroup::of).toList()));
  }

  /** {@code GET /group/{name}}: one consumer group with its members and its progress. */
  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    GroupDescription group =
        orProblem(use.describeGroups(request.rights()).describe(cluster, request.pathParameter(0)));
    return Reply.json(200, GroupJson.of(group));
  }

  /** {@code DELETE /group/{name}}: removes a consumer group that has no active members. */
  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    orProblem(use.deleteGroup(request.rights()).delete(cluster, request.pathParameter(0)));
    return Reply.noContent();
  }
}
