package io.ottla.http.handler.event;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.Fields;
import io.ottla.http.handler.event.PostEvents.ProduceReply;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.head.RequestHeaders.RawHeader;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code POST /events} with a binary body, which becomes the value of one event. An empty
 * body is an empty value. The event's other fields come from the query string.
 *
 * <p>Request headers with the prefix {@code Ottla-Header-} become event headers, sorted by name.
 * Headers with the same name keep their order. Their values must be ASCII.
 */
public final class PostEventBytes implements RequestHandler {
  private static final String KEY = "key";
  private static final String KEY_BASE64 = "key_base64";
  private static final String HEADER_PREFIX = "Ottla-Header-";
  private static final KnownFields QUERY_FIELDS =
      ProduceQuery.commonFieldsAnd(Set.of(KEY, KEY_BASE64, "partition", "timestamp", "delay_ms"));

  private final PostEvents.Publisher publisher;

  /** Creates a handler that appends events through {@code publisher}. */
  public PostEventBytes(PostEvents.Publisher publisher) {
    this.publisher = publisher;
  }

  @Override
  public Reply handle(Request request) throws InterruptedException {
    Fields fields = request.queryFields(QUERY_FIELDS);
    ProduceQuery query = ProduceQuery.parse(fields, request.headers());
    OptionalInt partition = fields.partition();
    Event event =
        new Event(
            partition.isPresent() ? partition.getAsInt() : null,
            parseKey(fields),
            ByteBuffer.wrap(request.body(), 0, request.bodyLengthBytes()).slice(),
            parseEventHeaders(request),
            fields.longInteger("timestamp", 0, Long.MAX_VALUE).orElse(Event.NO_TIMESTAMP),
            null,
            fields.longInteger("delay_ms", 0, Event.MAX_DELAY_MS).orElse(0));
    ProduceRequest produceRequest =
        new ProduceRequest(
            query.cluster(),
            fields.requiredText("topic"),
            List.of(query.trace().applyTo(query.idempotencyKey().applyTo(event))),
            query.timeout(),
            query.producer());
    return ProduceReply.forSingleEvent(
        publisher.produce(
            request.permissions(), produceRequest.withMemory(request.memory().request())));
  }

  private static @Nullable ByteBuffer parseKey(Fields fields) {
    Optional<String> text = fields.text(KEY);
    Optional<String> base64 = fields.text(KEY_BASE64);
    if (text.isPresent() && base64.isPresent()) {
      throw ServiceException.invalid(KEY_BASE64, "\"key_base64\" cannot be combined with \"key\".");
    }
    if (text.isPresent()) {
      return ByteBuffer.wrap(text.get().getBytes(StandardCharsets.UTF_8));
    }
    if (base64.isEmpty()) {
      return null;
    }
    try {
      // Query decoding turns "+" into a space, so restore it.
      return ByteBuffer.wrap(Base64.getDecoder().decode(base64.get().replace(' ', '+')));
    } catch (IllegalArgumentException e) {
      throw fields.invalid(KEY_BASE64, "is not valid base64");
    }
  }

  private static List<Header> parseEventHeaders(Request request) {
    List<Header> headers = new ArrayList<>();
    for (RawHeader header : request.headers().withPrefix(HEADER_PREFIX)) {
      String name = header.name().substring(HEADER_PREFIX.length());
      if (name.isEmpty()) {
        throw ServiceException.invalid(
            header.name(), "\"Ottla-Header-\" must be followed by a header name.");
      }
      if (!header.value().chars().allMatch(c -> c < 0x80)) {
        throw ServiceException.invalid(
            header.name(),
            "\"" + header.name() + "\" must be ASCII; use a JSON body for other values.");
      }
      headers.add(new Header(name, header.value().getBytes(StandardCharsets.US_ASCII)));
    }
    return headers;
  }
}
