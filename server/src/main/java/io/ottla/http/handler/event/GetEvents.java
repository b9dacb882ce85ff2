package io.ottla.http.handler.event;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.consumer.stream.StreamReader;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * {@code GET /events}: reads a partition if {@code partition} is given, else the next events of a
 * consumer. The answer is a document, lines or a stream. The fields may stand in the query or in a
 * JSON body.
 */
public final class GetEvents implements RequestHandler {
  private final Reads reads;

  /** The ways to read events. */
  public interface Reads {
    /** Reads without a consumer. */
    ServiceResult<FetchResult> fetch(FetchRequest request) throws InterruptedException;

    /** Reads a consumer's next events, while {@code caller} waits for them. */
    ServiceResult<PollResult> poll(PollRequest request, WaitingClient caller)
        throws InterruptedException;

    /** Opens a stream of a partition's events, without a consumer. */
    ServiceResult<EventStream> stream(FetchRequest request) throws InterruptedException;

    /** Opens a stream of a consumer's events. */
    ServiceResult<EventStream> stream(PollRequest request) throws InterruptedException;
  }

  /** Creates a handler that reads events through {@code reads}. */
  public GetEvents(Reads reads) {
    this.reads = reads;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    EventsQuery query = EventsQuery.read(request);
    boolean cursors = query.wantsCursors();
    return switch (query.form()) {
      case JSON -> document(query, request.caller());
      case LINES ->
          query.isOfPartition()
              ? fetchedLines(query, cursors)
              : polledLines(query, request.caller(), cursors);
      case LINE_STREAM -> {
        request.streams().beginStream();
        EventStream stream = RequestHandler.orProblem(open(query));
        yield Reply.lineStream(
            new StreamedEvents(stream, new NdjsonFormat(cursors, query.wantsText())),
            consumerOf(stream));
      }
      case SERVER_SENT_EVENTS -> {
        request.streams().beginStream();
        EventStream stream = openedOrPassing(open(query));
        yield Reply.eventStream(
            new StreamedEvents(stream, new SseFormat(query.wantsText())), consumerOf(stream));
      }
    };
  }

  private Reply document(EventsQuery query, WaitingClient caller)
      throws InvalidJsonException, ProblemException, InterruptedException {
    boolean text = query.wantsText();
    return Reply.json(
        200,
        query.isOfPartition()
            ? ReadJson.fetched(RequestHandler.orProblem(reads.fetch(query.fetchRequest())), text)
            : ReadJson.polled(
                RequestHandler.orProblem(reads.poll(query.pollRequest(), caller)), text));
  }

  private Reply fetchedLines(EventsQuery query, boolean cursors)
      throws InvalidJsonException, ProblemException, InterruptedException {
    FetchResult result = RequestHandler.orProblem(reads.fetch(query.fetchRequest()));
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Ottla-Next-Offset", Long.toString(result.nextOffset()));
    headers.put("Ottla-Topic-Id", result.topicId().toString());
    if (result.isBeyondEnd()) {
      headers.put("Ottla-Beyond-End", "true");
    }
    if (!result.fromLeader()) {
      headers.put("Ottla-Leader", "false");
    }
    return Reply.lines(ReadLines.fetched(result, cursors, query.wantsText()), headers);
  }

  private Reply polledLines(EventsQuery query, WaitingClient caller, boolean cursors)
      throws InvalidJsonException, ProblemException, InterruptedException {
    PollResult result = RequestHandler.orProblem(reads.poll(query.pollRequest(), caller));
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Ottla-Consumer-Id", Long.toString(result.consumerId()));
    headers.put("Ottla-Cursor", result.cursor());
    return Reply.lines(ReadLines.polled(result, cursors, query.wantsText()), headers);
  }

  private ServiceResult<EventStream> open(EventsQuery query)
      throws InvalidJsonException, InterruptedException {
    return query.isOfPartition()
        ? reads.stream(query.fetchRequest())
        : reads.stream(query.pollRequest());
  }

  private static EventStream openedOrPassing(ServiceResult<EventStream> opened)
      throws ProblemException {
    return opened instanceof ServiceResult.Rejected<EventStream>(ServiceError refusal)
            && refusal.code().retriable()
            && !refusal.requiresForwarding()
        ? new RefusedStream(refusal)
        : RequestHandler.orProblem(opened);
  }

  private static Map<String, String> consumerOf(EventStream stream) {
    return stream.consumerId().isPresent()
        ? Map.of("Ottla-Consumer-Id", Long.toString(stream.consumerId().getAsLong()))
        : Map.of();
  }

  /**
   * A stream that could not be opened for a reason that passes. A browser's {@code EventSource}
   * gives up for good when the answer is an error, but comes back when a stream ends. So this
   * stream tells the reason and ends. Immutable.
   */
  private record RefusedStream(ServiceError refusal) implements EventStream {
    @Override
    public OptionalLong consumerId() {
      return OptionalLong.empty();
    }

    @Override
    public void attachReader(StreamReader reader) {
      // There is nothing to read.
    }

    @Override
    public ServiceResult<Chunk> next(Duration maxWait) {
      return ServiceResult.rejected(refusal);
    }

    @Override
    public void cancel() {}

    @Override
    public void close() {}
  }
}
