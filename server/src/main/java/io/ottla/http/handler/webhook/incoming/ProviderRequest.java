package io.ottla.http.handler.webhook.incoming;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Suppliers;
import com.google.common.hash.Hashing;
import io.ottla.cluster.serving.append.Event;
import io.ottla.http.handler.event.PostCloudEvents;
import io.ottla.http.handler.event.TraceHeaders;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Request;
import io.ottla.http.wire.head.Credentials;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
import io.ottla.service.webhook.incoming.SignatureVerifier;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Mapping;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts a request to an incoming webhook into events. Confined to the request's thread.
 *
 * <p>Invariant: an unsigned header of a signed request affects an event's key or id only if the
 * mapping names it. These two select the partition, in which a replay must be recognized.
 */
final class ProviderRequest {
  private static final int MAX_FIELD_NAME_BYTES = 64;

  /** No JSON text starts like this. */
  private static final Pattern FORM_START = Pattern.compile("\\w+=");

  private static final byte[] PAYLOAD_FIELD = Ascii.bytes("payload=");

  /** A slash command of Slack has about 15. */
  private static final int MAX_FORM_FIELDS = 100;

  /** How often a form with several fields is copied while it is decoded. */
  private static final int FORM_COPIES = 5;

  private final Request request;
  private final Supplier<String> bodyHash;

  ProviderRequest(Request request) {
    this.request = request;
    this.bodyHash = Suppliers.memoize(() -> Hashing.sha256().hashBytes(body()).toString());
  }

  SignatureVerifier.SignedRequest signedParts() {
    return new SignatureVerifier.SignedRequest(
        this::header, Credentials.of(request.headers()), body());
  }

  /**
   * Returns the request's CloudEvents, or else one event whose value is the body or its form. May
   * overwrite the body, so no method may be called afterwards.
   */
  List<Event> toEvents(IncomingWebhook webhook) {
    Mapping mapping = webhook.mapping();
    List<Event> events = parse(webhook.verification());
    List<Header> kept = headersNamed(mapping.keepHeaders());
    UnaryOperator<Event> tracer = TraceHeaders.contextOf(request.headers()).newMapper();
    List<Event> mapped = new ArrayList<>();
    for (Event event : events) {
      String idSuffix = events.size() > 1 ? "#" + mapped.size() : "";
      mapped.add(tracer.apply(map(event, mapping, kept, idSuffix)));
    }
    // Each event of a batch is stored with its own copy of the request's headers.
    if (mapped.size() > 1
        && !request
            .memory()
            .request()
            .tryReserve(mapped.stream().mapToLong(Event::sizeBytes).sum())) {
      throw HttpErrors.OVERLOADED.notAppended().exception();
    }
    return mapped;
  }

  /** Returns the text with which Slack verifies a URL, or empty for any other request. */
  Optional<String> slackChallenge() {
    return UTF_8.encode("url_verification").equals(extract("/type", body()))
        ? Optional.ofNullable(extract("/challenge", body()))
            .map(text -> UTF_8.decode(text).toString())
        : Optional.empty();
  }

  /**
   * Returns whether this is the form with which Slack checks the certificate of a command's URL.
   */
  boolean isSlackCertificateCheck() {
    return request.bodyLengthBytes() <= IncomingWebhookRoutes.MAX_HANDSHAKE_BYTES
        && isForm()
        && ("&" + ISO_8859_1.decode(body()) + "&").contains("&ssl_check=1&");
  }

  private List<Event> parse(Verification method) {
    if ((method == Verification.GITHUB || method == Verification.SLACK) && isForm()) {
      var contentType = new Header("content-type", "application/json".getBytes(UTF_8));
      return List.of(new Event(null, null, formAsJson(), List.of(contentType), Event.NO_TIMESTAMP));
    }
    return method.isSigned() ? parseSigned() : parseByHeaders();
  }

  /** Lets the body decide, because Content-Type is not signed. */
  private boolean isForm() {
    int length = Math.min(request.bodyLengthBytes(), MAX_FIELD_NAME_BYTES + 1);
    return FORM_START.matcher(new String(request.body(), 0, length, ISO_8859_1)).lookingAt();
  }

  /** Returns a form's field {@code payload} if it has no other, and else an object of strings. */
  private ByteBuffer formAsJson() {
    byte[] bytes = request.body();
    int length = request.bodyLengthBytes();
    long separators = IntStream.range(0, length).filter(i -> bytes[i] == '&').count();
    if (separators == 0 && Ascii.startsWith(bytes, 0, length, PAYLOAD_FIELD)) {
      return decodePayload();
    }
    if (separators >= MAX_FORM_FIELDS) {
      throw ServiceException.invalid(
          "body", "A form may have at most " + MAX_FORM_FIELDS + " fields.");
    }
    if (!request.memory().request().tryReserve((long) FORM_COPIES * length)) {
      throw HttpErrors.OVERLOADED.notAppended().exception();
    }
    Map<String, String> fields;
    try {
      fields = PercentEncoding.parseQuery(ISO_8859_1.decode(body()).toString());
    } catch (ServiceException e) {
      // Its message would quote the body.
      throw malformedForm();
    }
    JsonBuffer json = new JsonBuffer(request.bodyLengthBytes()).raw('{');
    fields.forEach((name, value) -> json.string(name).raw(':').string(value).raw(','));
    json.truncateTo(json.lengthBytes() - 1);
    return ByteBuffer.wrap(json.raw('}').toByteArray());
  }

  /** Overwrites the body, because concurrent bodies can leave no memory for a copy. */
  private ByteBuffer decodePayload() {
    // The hash is that of the signed bytes.
    var _ = bodyHash.get();
    byte[] bytes = request.body();
    int end =
        PercentEncoding.decodeInPlace(
            bytes, PAYLOAD_FIELD.length, request.bodyLengthBytes(), /* plusIsSpace= */ true);
    if (end < 0) {
      throw malformedForm();
    }
    int from = Json.skipWhitespace(bytes, PAYLOAD_FIELD.length, end);
    return Ascii.slice(bytes, from, Json.skipTrailingWhitespace(bytes, from, end));
  }

  private static ServiceException malformedForm() {
    return ServiceException.invalid(
        "body", "The form is not percent-encoded UTF-8, or repeats a field.");
  }

  /** Lets the body select the structured or batched mode, because Content-Type is not signed. */
  private List<Event> parseSigned() {
    boolean isBatch = extract("/0/specversion", body()) != null;
    if (isBatch || extract("/specversion", body()) != null) {
      return PostCloudEvents.parseJson(request, /* assignsIds= */ true, isBatch);
    }
    return parseByHeaders().stream()
        .map(event -> new Event(null, null, event.value(), event.headers(), Event.NO_TIMESTAMP))
        .toList();
  }

  private List<Event> parseByHeaders() {
    if (MediaType.isCloudEvent(request.headers())) {
      return PostCloudEvents.parse(request, /* assignsIds= */ true);
    }
    return List.of(
        new Event(null, null, value(), headersNamed(List.of("content-type")), Event.NO_TIMESTAMP));
  }

  /**
   * Sets an event's key, id and headers.
   *
   * @param idSuffix distinguishes the events of a batch whose id comes from the whole request
   */
  private Event map(Event event, Mapping mapping, List<Header> kept, String idSuffix) {
    List<Header> headers = new ArrayList<>(event.headers());
    for (Header header : kept) {
      if (event.headers().stream().noneMatch(own -> own.name().equals(header.name()))) {
        headers.add(header);
      }
    }
    ByteBuffer key =
        mapping.keyFrom().isPresent()
            ? extract(mapping.keyFrom().get(), event.value())
            : event.key();
    Event mapped = new Event(null, key, event.value(), headers, Event.NO_TIMESTAMP, event.id(), 0);
    if (mapping.idFrom().isEmpty()) {
      return mapped;
    }
    String source = mapping.idFrom().get();
    String suffix = Mapping.isPointer(source) ? "" : idSuffix;
    ByteBuffer id = extract(source, event.value());
    if (id == null || !id.hasRemaining() || id.remaining() + suffix.length() > Event.MAX_ID_BYTES) {
      String place =
          Mapping.isPointer(source)
              ? "at " + source + " in a JSON body"
              : "in the header " + source;
      throw ServiceException.invalid(
          "id_from", "There is no id of 1 to " + Event.MAX_ID_BYTES + " bytes " + place + ".");
    }
    return mapped.withId(UTF_8.decode(id) + suffix);
  }

  /**
   * Returns the body's hash, a header, or the string or number at a JSON Pointer into the value.
   * Returns null if there is none.
   */
  private @Nullable ByteBuffer extract(String source, @Nullable ByteBuffer value) {
    if (source.equals(Mapping.BODY_HASH)) {
      return ByteBuffer.wrap(bodyHash.get().getBytes(UTF_8));
    }
    if (!Mapping.isPointer(source)) {
      return asciiHeader(source).map(ByteBuffer::wrap).orElse(null);
    }
    if (value == null) {
      return null;
    }
    byte[] bytes = value.array();
    int to = value.arrayOffset() + value.limit();
    int from = value.arrayOffset() + value.position();
    from = Json.skipWhitespace(bytes, from + ByteOrderMark.length(bytes, from, to), to);
    return from == to || JsonScanner.scan(bytes, from, to) == JsonScanner.ScanResult.NOT_JSON
        ? null
        : KeyPointer.parse(source, source).extractKey(bytes, from, to, /* keyOptional= */ true);
  }

  private List<Header> headersNamed(List<String> names) {
    List<Header> headers = new ArrayList<>();
    for (String name : names) {
      asciiHeader(name).ifPresent(value -> headers.add(new Header(name, value)));
    }
    return headers;
  }

  /** Rejects other characters, because the HTTP parser has not preserved them. */
  private Optional<byte[]> asciiHeader(String name) {
    Optional<String> value = header(name);
    if (value.isPresent() && value.get().chars().anyMatch(c -> c >= 0x80)) {
      throw ServiceException.invalid(name, "The header " + name + " must be ASCII.");
    }
    return value.map(text -> text.getBytes(UTF_8));
  }

  /**
   * Returns a header. Svix sends those of Standard Webhooks with its own prefix, and Shopify's
   * Events have no {@code X-}.
   */
  Optional<String> header(String name) {
    String value = request.headers().list(name);
    if (value.isEmpty()) {
      String alias = name.replaceFirst("^webhook-(?=(id|timestamp|signature)$)", "svix-");
      value = request.headers().list(alias.replaceFirst("^x-shopify-", "shopify-"));
    }
    return value.isEmpty() ? Optional.empty() : Optional.of(value);
  }

  /**
   * Returns the body, without the whitespace around a JSON value. Many encoders append a newline,
   * with which reads would return the value in base64.
   */
  private ByteBuffer value() {
    byte[] bytes = request.body();
    int length = request.bodyLengthBytes();
    int from = Json.skipWhitespace(bytes, 0, length);
    int to = Json.skipTrailingWhitespace(bytes, from, length);
    boolean isPaddedJson =
        to - from < length
            && Json.scanEmbeddable(bytes, from, to) != JsonScanner.ScanResult.NOT_JSON;
    return isPaddedJson ? body().slice(from, to - from) : body();
  }

  private ByteBuffer body() {
    return ByteBuffer.wrap(request.body(), 0, request.bodyLengthBytes()).slice();
  }
}
