package io.ottla.http.handler.event;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.consumer.poll.PollTopic.TopicRequest;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.consumer.stream.StreamReader;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.ScanSummary;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Handles {@code GET /events}: reads one partition or all of them if {@code partition} is set, the
 * events of one {@code key}, or else polls a consumer. The response is a JSON document, a binary
 * page, NDJSON or a stream. Parameters may be passed in the query string or in a JSON body.
 */
public final class GetEvents implements RequestHandler {
  private final EventReader reader;

  /** The read operations that this handler delegates to. */
  public interface EventReader {
    /** Fetches from a partition without a consumer. */
    FetchResult fetch(FetchRequest request) throws InterruptedException;

    /**
     * Polls a consumer's next events.
     *
     * @param client signals if the client disconnects during the wait
     */
    PollResult poll(PollRequest request, WaitingClient client) throws InterruptedException;

    /** Reads all partitions of a topic, without a consumer. */
    TopicEvents poll(TopicRequest request) throws InterruptedException;

    /** Opens a stream of all partitions of a topic, without a consumer. */
    EventStream stream(TopicRequest request) throws InterruptedException;

    /** Opens a stream of a partition's events, without a consumer. */
    EventStream stream(FetchRequest request) throws InterruptedException;

    /** Opens a stream of a consumer's events. */
    EventStream stream(PollRequest request) throws InterruptedException;
  }

  /** Creates a handler that reads events through {@code reader}. */
  public GetEvents(EventReader reader) {
    this.reader = reader;
  }

  @Override
  public Reply handle(Request request) throws InterruptedException {
    EventsQuery query = EventsQuery.parse(request);
    boolean includeCursors = query.includeCursors();
    return switch (query.format()) {
      case JSON -> readAsJson(query, request.client(), includeCursors);
      case BINARY -> readAsBinary(query, request.client(), includeCursors);
      case LINES ->
          switch (query.source()) {
            case PARTITION -> fetchAsLines(query, includeCursors);
            case TOPIC -> pollTopicAsLines(query, includeCursors);
            case CONSUMER -> pollAsLines(query, request.client(), includeCursors);
          };
      case LINE_STREAM -> {
        request.streamLimit().beginStream();
        EventStream stream = openStream(query);
        yield Reply.lineStream(
            new StreamedEvents(stream, new NdjsonFormat(includeCursors, query.valuesAsText())),
            streamHeaders(stream));
      }
      case SERVER_SENT_EVENTS -> {
        request.streamLimit().beginStream();
        EventStream stream = openOrErrorStream(query);
        yield Reply.eventStream(
            new StreamedEvents(stream, new SseFormat(query.valuesAsText())), streamHeaders(stream));
      }
    };
  }

  private Reply readAsJson(EventsQuery query, WaitingClient client, boolean includeCursors)
      throws InterruptedException {
    boolean asText = query.valuesAsText();
    return Reply.json(
        200,
        switch (query.source()) {
          case PARTITION -> {
            FetchResult result = reader.fetch(query.fetchRequest());
            yield ReadJson.encodeFetch(result, result.records(), asText);
          }
          case TOPIC -> {
            TopicRequest request = pageRequest(query, includeCursors);
            TopicEvents result = reader.poll(request);
            yield includeCursors
                ? ReadJson.encodeTopicWithCursors(result, request.limits())
                : ReadJson.encodeTopic(result, result.records(), result.cursor().encode(), asText);
          }
          case CONSUMER -> {
            PollResult result = reader.poll(query.pollRequest(), client);
            yield ReadJson.encodePoll(result, result.records(), asText);
          }
        });
  }

  private Reply readAsBinary(EventsQuery query, WaitingClient client, boolean includeCursors)
      throws InterruptedException {
    JsonBuffer page =
        switch (query.source()) {
          case PARTITION -> ReadBinary.encodeFetch(reader.fetch(query.fetchRequest()));
          case TOPIC -> {
            TopicRequest request = pageRequest(query, includeCursors);
            TopicEvents result = reader.poll(request);
            yield includeCursors
                ? ReadBinary.encodeTopicWithCursors(result, request.limits())
                : ReadBinary.encodeTopic(result);
          }
          case CONSUMER -> ReadBinary.encodePoll(reader.poll(query.pollRequest(), client));
        };
    return new Reply.Buffered(200, ReadBinary.MEDIA_TYPE, page, Map.of(), Optional.empty());
  }

  private Reply fetchAsLines(EventsQuery query, boolean includeCursors)
      throws InterruptedException {
    FetchResult result = reader.fetch(query.fetchRequest());
    Map<String, String> headers = headers(result.cluster(), result.scan());
    headers.put("Ottla-Next-Offset", Long.toString(result.nextOffset()));
    headers.put("Ottla-Topic-Id", result.topic().id().toString());
    if (!result.fromLeader()) {
      headers.put("Ottla-Leader", "false");
    }
    return Reply.lines(
        ReadLines.encodeFetch(result, includeCursors, query.valuesAsText()), headers);
  }

  private Reply pollAsLines(EventsQuery query, WaitingClient client, boolean includeCursors)
      throws InterruptedException {
    PollResult result = reader.poll(query.pollRequest(), client);
    Map<String, String> headers = headers(result.cluster(), result.scan());
    headers.put("Ottla-Consumer-Id", Long.toString(result.consumerId()));
    headers.put("Ottla-Cursor", result.cursor());
    return Reply.lines(
        ReadLines.encodePoll(
            result.records(),
            result.skipped(),
            result.cursor(),
            includeCursors,
            query.valuesAsText()),
        headers);
  }

  /** Reads no more events than the page has room for with cursors like the request's. */
  private static TopicRequest pageRequest(EventsQuery query, boolean includeCursors) {
    TopicRequest request = query.topicRequest();
    if (!includeCursors || request.cursor().isEmpty()) {
      return request;
    }
    ReadLimits limits = request.limits();
    int fitting =
        limits.maxBytes() / (request.cursor().get().length() + ReadJson.CURSOR_OVERHEAD_BYTES);
    return request.withLimits(limits.withMaxEvents(Math.clamp(fitting, 1, limits.maxEvents())));
  }

  private Reply pollTopicAsLines(EventsQuery query, boolean includeCursors)
      throws InterruptedException {
    TopicEvents result = reader.poll(query.topicRequest());
    String cursor = result.cursor().encode();
    Map<String, String> headers = headers(result.cluster(), result.scan());
    headers.put("Ottla-Cursor", cursor);
    return Reply.lines(
        ReadLines.encodePoll(
            result.records(), result.skipped(), cursor, includeCursors, query.valuesAsText()),
        headers);
  }

  /** Returns a mutable map with the headers that name the cluster and report on the filter. */
  private static Map<String, String> headers(String cluster, ScanSummary scan) {
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Ottla-Cluster", cluster);
    if (scan.errors() > 0) {
      headers.put("Ottla-Filter-Errors", Long.toString(scan.errors()));
    }
    if (scan.limitReached()) {
      headers.put("Ottla-Scan-Limit-Reached", "true");
    }
    return headers;
  }

  private EventStream openStream(EventsQuery query) throws InterruptedException {
    return switch (query.source()) {
      case PARTITION -> reader.stream(query.fetchRequest());
      case TOPIC -> reader.stream(query.topicRequest());
      case CONSUMER -> reader.stream(query.pollRequest());
    };
  }

  private EventStream openOrErrorStream(EventsQuery query) throws InterruptedException {
    try {
      return openStream(query);
    } catch (ServiceException e) {
      if (!e.code().retriable() || e.error().requiresForwarding()) {
        throw e;
      }
      return new ErrorStream(e.error());
    }
  }

  private static Map<String, String> streamHeaders(EventStream stream) {
    Map<String, String> headers = new LinkedHashMap<>();
    if (!(stream instanceof ErrorStream)) {
      headers.put("Ottla-Cluster", stream.cluster());
    }
    stream.consumerId().ifPresent(id -> headers.put("Ottla-Consumer-Id", Long.toString(id)));
    return headers;
  }

  /**
   * A stream that reports a retriable error and ends. A browser's {@code EventSource} stops
   * permanently after an HTTP error status but reconnects when a stream ends, so retriable errors
   * are sent in the stream. Immutable.
   */
  private record ErrorStream(ServiceError error) implements EventStream {
    @Override
    public String cluster() {
      throw new IllegalStateException("the stream was not opened");
    }

    @Override
    public OptionalLong consumerId() {
      return OptionalLong.empty();
    }

    @Override
    public void attachReader(StreamReader reader) {
      // There is nothing to read.
    }

    @Override
    public Chunk next(Duration maxWait) {
      throw error.exception();
    }

    @Override
    public void cancel() {}

    @Override
    public void close() {}
  }
}
