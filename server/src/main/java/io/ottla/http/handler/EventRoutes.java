package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.PRODUCE;

import io.ottla.http.handler.event.GetEvents;
import io.ottla.http.handler.event.PostEventBytes;
import io.ottla.http.handler.event.PostEvents;
import io.ottla.http.handler.upload.PostEventItems;
import io.ottla.http.handler.upload.PostEventLines;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Handling;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import java.util.List;
import java.util.Map;

/**
 * The routes that publish and read events. The rooms {@code event} and {@code upload} have a
 * handler for each form. Thread-safe.
 */
public final class EventRoutes {

  private final Services use;

  public EventRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/events", publishing()).ofNode().needs(PRODUCE),
        Route.of("GET", "/events", this::read).ofNode().needs(CONSUME).withEffects());
  }

  private Map<Media, Handling> publishing() {
    PostEvents.Publisher produce = (caller, events) -> use.produceEvents(caller).produce(events);
    PostEventLines.UploadOpener open =
        (caller, stream) -> use.produceEvents(caller).openStream(stream);
    return Map.of(
        Media.JSON,
        new Handling.OfWhole(
            new PostEventItems(open, new PostEvents(produce)), BodyReader.MAX_BODY_BYTES),
        Media.LINES,
        new Handling.OfArriving(new PostEventLines(open)),
        Media.BYTES,
        new Handling.OfWhole(new PostEventBytes(produce), BodyReader.MAX_BODY_BYTES));
  }

  private Reply read(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    return new GetEvents(new ReadsOf(use, request.rights())).handle(request);
  }

  private record ReadsOf(Services use, Permissions rights) implements GetEvents.Reads {
    @Override
    public ServiceResult<FetchResult> fetch(FetchRequest request) {
      return use.fetchEvents(rights).fetch(request);
    }

    @Override
    public ServiceResult<PollResult> poll(PollRequest request, WaitingClient caller) {
      return use.pollEvents(rights).poll(request, caller);
    }

    @Override
    public ServiceResult<EventStream> stream(FetchRequest request) {
      return use.streamEvents(rights).open(request);
    }

    @Override
    public ServiceResult<EventStream> stream(PollRequest request) {
      return use.streamEvents(rights).open(request);
    }
  }
}
