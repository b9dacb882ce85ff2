package io.ottla.http.handler.schedule;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.PRODUCE;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.handler.event.IdempotencyKey;
import io.ottla.http.routing.Deduplication;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.Services;
import io.ottla.service.schedule.ScheduleUpdate;
import io.ottla.service.schedule.Schedules;
import io.ottla.service.schedule.Schedules.ScheduleRef;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.transaction.ScheduleProgress.PublishedEvent;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.util.RawValue;

/** The routes of schedules. Thread-safe. */
public final class ScheduleRoutes {
  private static final Paging PAGING = new Paging("schedules");

  private final Services services;

  public ScheduleRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/schedule", this::create).requires(PRODUCE),
        Route.listing("/schedule", this::list).filtered(),
        Route.listing("/schedule/{name}", this::describe).requires(DESCRIBE),
        Route.of("PATCH", "/schedule/{name}", this::alter).requires(PRODUCE),
        Route.of("DELETE", "/schedule/{name}", this::delete).requires(PRODUCE),
        Route.of("POST", "/schedule/{name}/run", this::run)
            .deduplicatesBy(Deduplication.IDEMPOTENCY_KEY)
            .requires(PRODUCE));
  }

  record ScheduleJson(
      String name,
      String cluster,
      String cron,
      String timeZone,
      String topic,
      Optional<String> key,
      Optional<RawValue> value,
      Optional<Map<String, String>> headers,
      boolean paused,
      String owner,
      boolean mayManage,
      List<Instant> nextTimes,
      Optional<EventJson> lastEvent,
      Optional<String> error) {
    static ScheduleJson of(Schedules.Status status, Schedules schedules) {
      Schedule schedule = status.ref().schedule();
      Optional<Schedule> readable =
          Optional.of(schedule).filter(_ -> schedules.mayReadEvent(status.ref()));
      return new ScheduleJson(
          schedule.name(),
          status.ref().cluster().name(),
          schedule.currentPeriod().cron(),
          schedule.currentPeriod().timeZone(),
          schedule.topic(),
          readable.flatMap(Schedule::key),
          readable.flatMap(Schedule::value).map(RawValue::new),
          readable.map(Schedule::headers),
          schedule.paused(),
          schedule.owner().id(),
          schedules.mayManage(status.ref()),
          status.nextTimes(),
          status.progress().lastEvent().map(EventJson::of),
          status.error());
    }
  }

  record EventJson(String topic, int partition, long offset, Instant scheduledAt, long missed) {
    static EventJson of(PublishedEvent event) {
      return new EventJson(
          event.topic(),
          event.partition(),
          event.offset(),
          Instant.ofEpochMilli(event.occurrence().timeMs()),
          event.occurrence().missed());
    }
  }

  record ScheduleListJson(List<ScheduleJson> schedules, Optional<String> nextCursor) {}

  private Reply create(Request request) {
    Fields fields = request.fields(ScheduleFields.DEFINITION.and(Set.of("name", "cluster")));
    String name = fields.requiredText("name");
    ScheduleUpdate update = ScheduleFields.parse(fields, Optional.empty());
    Schedules.Creation creation = schedules(request).create(fields.text("cluster"), name, update);
    return describeSaved(request, creation.isNew() ? 201 : 200, creation.ref());
  }

  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "topic", "limit", "cursor"));
    Optional<String> topic = fields.text("topic");
    Schedules schedules = schedules(request);
    Page<ScheduleRef> page =
        PAGING
            .parse(fields)
            .select(
                schedules.list(request.listedCluster(fields)).stream()
                    .filter(ref -> topic.map(ref.schedule().topic()::equals).orElse(true)),
                ref -> PageRequest.keyOf(ref.cluster().name(), ref.schedule().name()));
    List<ScheduleJson> items =
        page.items().stream()
            .collect(groupingBy(ScheduleRef::cluster, LinkedHashMap::new, toList()))
            .values()
            .stream()
            .flatMap(refs -> schedules.describe(refs).stream())
            .map(status -> ScheduleJson.of(status, schedules))
            .toList();
    return Reply.json(200, new ScheduleListJson(items, PAGING.nextCursor(page)));
  }

  private Reply describe(Request request) {
    return reply(
        request, 200, schedules(request).find(clusterOf(request), request.pathParameter(0)));
  }

  private Reply alter(Request request) {
    Fields fields = request.fields(ScheduleFields.DEFINITION.and(Set.of("paused", "cluster")));
    ScheduleUpdate update = ScheduleFields.parse(fields, Optional.empty());
    String name = request.pathParameter(0);
    return describeSaved(
        request, 200, schedules(request).alter(fields.text("cluster"), name, update));
  }

  private Reply delete(Request request) {
    schedules(request).delete(clusterOf(request), request.pathParameter(0));
    return Reply.noContent();
  }

  private Reply run(Request request) {
    Optional<String> id = Optional.ofNullable(IdempotencyKey.of(request.headers()).key());
    return Reply.json(
        200,
        EventJson.of(schedules(request).run(clusterOf(request), request.pathParameter(0), id)));
  }

  /** Describes a changed schedule. Any error says that the change was saved. */
  private Reply describeSaved(Request request, int status, ScheduleRef saved) {
    try {
      return reply(request, status, saved);
    } catch (ServiceException e) {
      String context = saved.schedule().name() + " was saved, but its progress is unavailable";
      throw e.error().withContext(context).exception();
    }
  }

  private Reply reply(Request request, int status, ScheduleRef ref) {
    Schedules schedules = schedules(request);
    return Reply.json(
        status, ScheduleJson.of(schedules.describe(List.of(ref)).getFirst(), schedules));
  }

  private Schedules schedules(Request request) {
    return services.schedules(request.permissions());
  }

  private static Optional<String> clusterOf(Request request) {
    return request.fields(Set.of("cluster")).text("cluster");
  }
}
