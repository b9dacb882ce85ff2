package io.ottla.http.handler.event;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.CloudEventsParser;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.handler.event.PostEvents.ProduceReply;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Handles {@code POST /events} with CloudEvents in binary, structured or batched mode. Thread-safe.
 */
public final class PostCloudEvents implements RequestHandler {
  private static final String STRUCTURED = "application/cloudevents+json";
  private static final String BATCHED = "application/cloudevents-batch+json";
  private static final KnownFields QUERY_FIELDS =
      KnownFields.of(
              Set.of(
                  "topic",
                  "cluster",
                  "timeout_ms",
                  "producer_id",
                  "producer_uuid",
                  "sequence",
                  "trace"))
          .withGeneralHint("A CloudEvent's data is the value, and its partitionkey is the key.");

  private static final int MAX_JSON_BYTES = 4 << 20;

  /** The heap usage of decoded strings and attributes, as a multiple of the body's size. */
  private static final int BODY_COPIES = 5;

  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(3);

  private final PostEvents.Publisher publisher;

  /** Creates a handler. The publisher must fail unless all events are committed. */
  public PostCloudEvents(PostEvents.Publisher publisher) {
    this.publisher = publisher;
  }

  @Override
  public Reply handle(Request request) throws InterruptedException {
    Fields fields = request.queryFields(QUERY_FIELDS);
    ProduceQuery query = ProduceQuery.parse(fields, request.headers());
    if (!request.headers().withPrefix("Ottla-Header-").isEmpty()) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST,
          "A CloudEvent cannot have Ottla-Header- headers. Use extension attributes.");
    }
    boolean assignsIds = query.producer().isEmpty() && query.idempotencyKey().key() == null;
    boolean isBatch = mediaTypeOf(request.headers()).equals(BATCHED);
    var parsed =
        new ProduceBody.Parsed(
            new ProduceRequest(
                query.cluster(),
                fields.requiredText("topic"),
                parse(request, assignsIds),
                query.timeout(),
                query.producer()),
            isBatch ? ProduceBody.ResultFormat.EVENTS : ProduceBody.ResultFormat.SINGLE);
    ProduceRequest events = query.trace().applyTo(query.idempotencyKey().applyTo(parsed)).request();
    ProduceResult result =
        publisher.produce(request.permissions(), events.withMemory(request.memory().request()));
    return isBatch ? ProduceReply.perEvent(result) : ProduceReply.forSingleEvent(result);
  }

  /**
   * Parses the CloudEvents of a request, after reserving memory for them.
   *
   * @param assignsIds whether to deduplicate the events by their source and id
   */
  public static List<Event> parse(Request request, boolean assignsIds) {
    String mediaType = mediaTypeOf(request.headers());
    if (!MediaType.isCloudEventFormat(mediaType)) {
      return List.of(parserOf(request, assignsIds).parseBinary(request.headers()));
    }
    if (!mediaType.equals(STRUCTURED) && !mediaType.equals(BATCHED)) {
      throw new ServiceException(
          ErrorCode.UNSUPPORTED_MEDIA_TYPE,
          "CloudEvents must use the binary mode, " + STRUCTURED + " or " + BATCHED + ".");
    }
    return parseJson(request, assignsIds, mediaType.equals(BATCHED));
  }

  /** Like {@link #parse}, but for the structured or batched mode, whatever the headers say. */
  public static List<Event> parseJson(Request request, boolean assignsIds, boolean isBatch) {
    if (request.bodyLengthBytes() > MAX_JSON_BYTES) {
      throw new ServiceException(
          ErrorCode.BODY_TOO_LARGE, "CloudEvents in JSON are limited to 4 MiB per request.");
    }
    long copiesBytes = (long) BODY_COPIES * request.bodyLengthBytes();
    ProduceBody.requireCapacity(request.memory().request(), copiesBytes);
    if (!request.memory().request().reserve(copiesBytes, MEMORY_TIMEOUT)) {
      throw HttpErrors.OVERLOADED.notAppended().exception();
    }
    return parserOf(request, assignsIds).parseJson(isBatch);
  }

  private static CloudEventsParser parserOf(Request request, boolean assignsIds) {
    return new CloudEventsParser(request.body(), request.bodyLengthBytes(), assignsIds);
  }

  private static String mediaTypeOf(RequestHeaders headers) {
    return headers
        .first("Content-Type")
        .orElse("")
        .split(";", 2)[0]
        .strip()
        .toLowerCase(Locale.ROOT);
  }
}
