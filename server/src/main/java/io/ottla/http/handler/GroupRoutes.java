package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.JsonDocument;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.Services;
import io.ottla.service.consumer.DeleteGroup;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.monitoring.SummarizeGroups.GroupSummary;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Routes that list, describe and delete consumer groups. Thread-safe. */
public final class GroupRoutes {
  private static final Paging PAGING = new Paging("groups");

  private final Services services;

  public GroupRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.listing("/group", this::list).filtered(),
        Route.listing("/group/{name}", this::describe).onAnyNode().requires(DESCRIBE),
        Route.of("DELETE", "/group/{name}", this::delete).onAnyNode().requires(OPERATE));
  }

  record GroupListJson(List<GroupEntryJson> groups, Optional<String> nextCursor) {}

  /**
   * An entry in the group list.
   *
   * @param activeMembers the number of active members
   */
  record GroupEntryJson(
      String group, String cluster, String state, int generation, int activeMembers) {
    static GroupEntryJson of(Summary group) {
      return new GroupEntryJson(
          group.group(),
          group.cluster(),
          GroupJson.state(group),
          group.generation(),
          group.members());
    }
  }

  /** The response for the summary view, which adds topics and lag. */
  record GroupSummaryListJson(List<GroupSummaryJson> groups, Optional<String> nextCursor) {}

  /**
   * An entry in the summary view.
   *
   * @param lag empty if unknown
   */
  record GroupSummaryJson(
      String group,
      String cluster,
      String state,
      int generation,
      int activeMembers,
      List<String> topics,
      OptionalLong lag,
      OptionalLong lagMs,
      List<Long> recentLags,
      long idleMs) {
    static GroupSummaryJson of(GroupSummary group) {
      GroupEntryJson entry = GroupEntryJson.of(group.summary());
      return new GroupSummaryJson(
          entry.group,
          entry.cluster,
          entry.state,
          entry.generation,
          entry.activeMembers,
          group.topics(),
          group.lag(),
          group.lagMs(),
          group.recentLags(),
          group.idleMs());
    }
  }

  /**
   * {@code GET /group}: lists the consumer groups of one or all clusters. With {@code all}, the
   * list includes the groups of inactive consumers that have never committed.
   */
  private Reply list(Request request) {
    Fields fields =
        request.fields(Set.of("cluster", "all", "topic", SummaryView.FIELD, "limit", "cursor"));
    PageRequest requested = PAGING.parse(fields);
    Optional<String> cluster = request.listedCluster(fields);
    GroupFilter filter = fields.bool("all").orElse(false) ? GroupFilter.ALL : GroupFilter.IN_USE;
    if (SummaryView.isRequested(fields) || fields.has("topic")) {
      List<GroupSummary> groups =
          services
              .summarizeGroups(request.permissions())
              .list(cluster, filter, fields.text("topic"));
      Page<GroupSummaryJson> page =
          requested
              .select(groups.stream(), group -> sortKey(group.summary()))
              .map(GroupSummaryJson::of);
      return Reply.json(200, new GroupSummaryListJson(page.items(), PAGING.nextCursor(page)));
    }
    List<Summary> groups = services.describeGroups(request.permissions()).list(cluster, filter);
    Page<GroupEntryJson> page =
        requested.select(groups.stream(), GroupRoutes::sortKey).map(GroupEntryJson::of);
    return Reply.json(200, new GroupListJson(page.items(), PAGING.nextCursor(page)));
  }

  private static String sortKey(Summary group) {
    return PageRequest.keyOf(group.cluster(), group.group());
  }

  /** {@code GET /group/{name}}: describes a consumer group, with its members, offsets and lag. */
  private Reply describe(Request request) {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    GroupDescription group =
        services.describeGroups(request.permissions()).describe(cluster, request.pathParameter(0));
    MemoryReservation memory = request.memory().response();
    JsonBuffer body =
        JsonDocument.writeReserved(
                GroupJson.of(group),
                bytes -> memory.ensureReserved(bytes, SlowClientMonitor.RESPONSE_MEMORY_TIMEOUT))
            .orElseThrow(GroupRoutes::noMemoryForDescription);
    return Reply.json(200, body);
  }

  private static ServiceException noMemoryForDescription() {
    String detail =
        "There is not enough memory to describe the group. GET /consumer lists its members in"
            + " pages.";
    return new ServiceException(ErrorCode.OVERLOADED, detail);
  }

  /** {@code DELETE /group/{name}}: deletes a consumer group that has no active members. */
  private Reply delete(Request request) {
    Fields fields = request.fields(Plans.fields("cluster"));
    DeleteGroup service = services.deleteGroup(request.permissions());
    return Plans.noContent(
        fields,
        consent -> service.delete(fields.text("cluster"), request.pathParameter(0), consent));
  }
}
