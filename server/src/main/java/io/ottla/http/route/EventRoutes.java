package io.ottla.http.route;

import static io.ottla.access.right.Action.CONSUME;
import static io.ottla.access.right.Action.PRODUCE;

import io.ottla.access.right.Rights;
import io.ottla.broker.UseCases;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.fetch.FetchRequest;
import io.ottla.broker.fetch.FetchResult;
import io.ottla.broker.poll.PollEvents.PollRequest;
import io.ottla.broker.poll.PollEvents.PollResult;
import io.ottla.broker.poll.WaitingClient;
import io.ottla.broker.stream.EventStream;
import io.ottla.http.body.BodyReader;
import io.ottla.http.event.GetEvents;
import io.ottla.http.event.PostEventBytes;
import io.ottla.http.event.PostEvents;
import io.ottla.http.head.Media;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.Route;
import io.ottla.http.request.Route.Handling;
import io.ottla.http.upload.PostEventItems;
import io.ottla.http.upload.PostEventLines;
import java.util.List;
import java.util.Map;

/**
 * The routes that publish and read events. The rooms {@code event} and {@code upload} have a
 * handler for each form. Thread-safe.
 */
public final class EventRoutes {

  private final UseCases use;

  public EventRoutes(UseCases use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/events", publishing()).ofNode().needs(PRODUCE),
        Route.of("GET", "/events", this::read).ofNode().needs(CONSUME).withEffects());
  }

  private Map<Media, Handling> publishing() {
    PostEvents.Publisher produce = (caller, events) -> use.produceEvents(caller).produce(events);
    PostEventLines.UploadOpener open = (caller, stream) -> use.produceEvents(caller).open(stream);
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

  private record ReadsOf(UseCases use, Rights rights) implements GetEvents.Reads {
    @Override
    public Answer<FetchResult> fetch(FetchRequest request) {
      return use.fetchEvents(rights).fetch(request);
    }

    @Override
    public Answer<PollResult> poll(PollRequest request, WaitingClient caller) {
      return use.pollEvents(rights).poll(request, caller);
    }

    @Override
    public Answer<EventStream> stream(FetchRequest request) {
      return use.streamEvents(rights).open(request);
    }

    @Override
    public Answer<EventStream> stream(PollRequest request) {
      return use.streamEvents(rights).open(request);
    }
  }
}
