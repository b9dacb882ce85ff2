package io.ottla.http.handler.queue;

import static io.ottla.security.authorization.Action.MANAGE_QUEUE;
import static io.ottla.security.authorization.Action.MANAGE_WEBHOOK;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.content.filter.Filter;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Plan;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.service.Services;
import io.ottla.service.queue.JobPlans;
import io.ottla.service.queue.QueuePosition;
import io.ottla.service.queue.ResendEvents;
import io.ottla.service.queue.ResendEvents.Resent;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Routes that return events to a queue or webhook. Thread-safe. */
public final class ResendRoutes {
  private static final Paging PAGING = new Paging("resend");
  private static final List<String> RANGE_FIELDS =
      List.of("since", "until", "filter", "except_filter", "limit", "cursor");
  private static final KnownFields FIELDS =
      KnownFields.of(Set.of("cluster", "topic", "partition", "offset", "force"))
          .and(Plans.FIELDS)
          .and(Set.copyOf(RANGE_FIELDS));

  private final Services services;

  public ResendRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/queue/{name}/resend", request -> resend(request, MANAGE_QUEUE))
            .requires(MANAGE_QUEUE),
        Route.of("POST", "/webhook/{name}/resend", request -> resend(request, MANAGE_WEBHOOK))
            .requires(MANAGE_WEBHOOK));
  }

  record ResentJson(
      long count,
      long pending,
      long cancelled,
      long maybeCancelled,
      Optional<String> nextCursor,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Plan> plan) {}

  private Reply resend(Request request, Action action) {
    Fields fields = request.fields(FIELDS);
    fields.rejectNull("topic", "partition", "offset", "since", "until", "filter", "except_filter");
    ServedQueue found = QueueRoutes.findQueue(services, request, fields, action);
    if (action == MANAGE_WEBHOOK && found.queue().webhook().isEmpty()) {
      throw new ServiceException(ErrorCode.QUEUE_NOT_FOUND, "this queue is not a webhook");
    }
    ServedQueue queue = JobSelectors.narrow(fields, found);
    Paging paging = PAGING.of(queue.queue().name());
    boolean isDryRun = fields.bool("dry_run").orElse(false);
    QueuePosition position =
        paging.parseCursor(fields, QueuePosition::parse).orElse(QueuePosition.START);
    int limit = Paging.parseLimit(fields);
    Preflight preflight =
        JobPlans.ofResend(
            queue, from -> resend(queue, fields, from, Paging.MAX_LIMIT, /* isDryRun= */ true));
    Optional<Plan> plan = Plans.beforeFirstPage(fields, preflight);
    Resent resent = resend(queue, fields, position, limit, isDryRun);
    return Reply.json(
        200,
        new ResentJson(
            resent.count(),
            resent.pending(),
            resent.cancelled(),
            resent.maybeCancelled(),
            resent.next().map(QueuePosition::key).map(paging::cursorOf),
            plan.filter(_ -> isDryRun)));
  }

  private static Resent resend(
      ServedQueue queue, Fields fields, QueuePosition from, int limit, boolean isDryRun) {
    return fields.has("offset")
        ? resendOne(queue, fields, isDryRun)
        : ResendEvents.range(queue, parseRange(fields), from, limit, isDryRun);
  }

  private static Resent resendOne(ServedQueue queue, Fields fields, boolean isDryRun) {
    if (RANGE_FIELDS.stream().anyMatch(fields::has)) {
      throw fields.invalid("offset", "cannot be combined with a time range or a filter");
    }
    if (queue.partitions().size() != 1) {
      throw fields.missing(fields.has("partition") ? "topic" : "partition");
    }
    long offset = fields.longInteger("offset", 0, Long.MAX_VALUE).orElseThrow();
    return ResendEvents.one(queue, queue.partitions().getFirst(), offset, isDryRun);
  }

  private static ResendEvents.Range parseRange(Fields fields) {
    if (!fields.has("since")) {
      throw fields.invalid("since", "or \"offset\" is required");
    }
    long sinceMs = timestampMs(fields.startFrom("since").orElseThrow());
    long untilMs = timestampMs(fields.startFrom("until").orElse(StartFrom.LATEST));
    if (untilMs <= sinceMs) {
      throw fields.invalid("since", "must be before \"until\"");
    }
    return new ResendEvents.Range(
        sinceMs,
        untilMs,
        parseFilter(fields, "filter"),
        parseFilter(fields, "except_filter"),
        fields.bool("force").orElse(false));
  }

  /** Rejects an empty filter, so that an unset variable does not select more events. */
  private static Optional<Filter> parseFilter(Fields fields, String name) {
    if (fields.hasText(name, "")) {
      throw fields.invalid(name, "must not be empty");
    }
    try {
      return fields.text(name).map(Filter::compile);
    } catch (ServiceException e) {
      throw e.error().inField(name).exception();
    }
  }

  private static long timestampMs(StartFrom time) {
    return switch (time) {
      case StartFrom.Earliest _ -> Long.MIN_VALUE;
      case StartFrom.Latest _ -> Long.MAX_VALUE;
      case StartFrom.At(long timestampMs) -> timestampMs;
    };
  }
}
