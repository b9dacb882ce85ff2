package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.service.consumer.offset.FailedEvents.MAX_ERROR_CHARS;

import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.consumer.offset.FailedEvents;
import io.ottla.service.consumer.offset.FailedEvents.EventPosition;
import java.util.List;
import java.util.Set;

/** Routes that report and skip an event that a consumer cannot process. Thread-safe. */
public final class FailureRoutes {
  private final Services services;

  public FailureRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/consumer/{id}/failure", this::report).onAnyNode().requires(CONSUME),
        Route.of("POST", "/group/{name}/skip", this::skip).onAnyNode().requires(CONSUME));
  }

  /** {@code POST /consumer/{id}/failure}: records that the consumer has failed on an event. */
  private Reply report(Request request) {
    Fields fields = request.fields(Set.of("topic", "partition", "offset", "error", "cursor"));
    long consumerId = ConsumerRoutes.consumerId(request);
    EventPosition event = parsePosition(fields);
    String error = fields.text("error").orElseThrow(() -> fields.missing("error"));
    if (error.codePointCount(0, error.length()) > MAX_ERROR_CHARS) {
      throw fields.invalid("error", "must have at most " + MAX_ERROR_CHARS + " characters");
    }
    services
        .failedEvents(request.permissions())
        .report(consumerId, event, error, fields.text("cursor"));
    return Reply.noContent();
  }

  /** {@code POST /group/{name}/skip}: commits past the reported event that blocks a partition. */
  private Reply skip(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "topic", "partition", "offset"));
    FailedEvents service = services.failedEvents(request.permissions());
    return Plans.reply(
        fields,
        consent ->
            Reply.json(
                200,
                service.skip(
                    fields.text("cluster"),
                    request.pathParameter(0),
                    parsePosition(fields),
                    consent)));
  }

  private static EventPosition parsePosition(Fields fields) {
    return new EventPosition(
        fields.requiredText("topic"),
        fields.partition().orElseThrow(() -> fields.missing("partition")),
        fields
            .longInteger("offset", 0, Long.MAX_VALUE)
            .orElseThrow(() -> fields.missing("offset")));
  }
}
