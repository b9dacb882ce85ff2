package io.ottla.http.wire.response;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.JsonDocument;
import io.ottla.http.problem.Problem;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** An HTTP response, either buffered or streamed. */
public sealed interface Reply {
  /** The {@code WWW-Authenticate} challenge for bearer tokens. */
  String BEARER_CHALLENGE = "Bearer realm=\"ottla\"";

  /** All supported challenges, which a 401 response must list (RFC 9110, 11.6.1). */
  String CHALLENGE = "Basic realm=\"ottla\", charset=\"UTF-8\", " + BEARER_CHALLENGE;

  /** Returns the HTTP status code. */
  int status();

  /** Returns the media type of the body. */
  String contentType();

  /** Returns the headers other than {@code Content-Type} and {@code Content-Length}. */
  Map<String, String> headers();

  /** Returns the error that this response reports, if any. */
  default Optional<Problem> problem() {
    return Optional.empty();
  }

  /** Returns a copy with the header added or replaced. */
  Reply withHeader(String header, String value);

  /** Returns a copy with the headers added or replaced. */
  default Reply withHeaders(Map<String, String> extraHeaders) {
    Reply reply = this;
    for (Map.Entry<String, String> header : extraHeaders.entrySet()) {
      reply = reply.withHeader(header.getKey(), header.getValue());
    }
    return reply;
  }

  private static Map<String, String> copyWith(
      Map<String, String> headers, String header, String value) {
    Map<String, String> copy = new LinkedHashMap<>(headers);
    copy.put(header, value);
    return copy;
  }

  /**
   * A response that is built completely before it is sent. It takes ownership of the body buffer.
   */
  record Buffered(
      int status,
      String contentType,
      JsonBuffer body,
      Map<String, String> headers,
      Optional<Problem> problem)
      implements Reply {
    /** Creates a non-error response. */
    Buffered(int status, String contentType, JsonBuffer body, Map<String, String> headers) {
      this(status, contentType, body, headers, Optional.empty());
    }

    @Override
    public Buffered withHeader(String header, String value) {
      return new Buffered(
          status, contentType, body, Reply.copyWith(headers, header, value), problem);
    }
  }

  /** A 200 response whose body is written incrementally. The connection is closed when it ends. */
  record Streamed(String contentType, Map<String, String> headers, StreamBody body)
      implements Reply {
    @Override
    public int status() {
      return 200;
    }

    @Override
    public Streamed withHeader(String header, String value) {
      return new Streamed(contentType, Reply.copyWith(headers, header, value), body);
    }
  }

  /**
   * Returns a JSON response. Appends a newline, so that a shell prompt after it starts on a new
   * line.
   */
  static Buffered json(int status, JsonBuffer body) {
    return new Buffered(status, ContentTypes.JSON, body.raw('\n'), Map.of());
  }

  /** Returns a response with a record serialized as JSON. */
  static Buffered json(int status, Record document) {
    return json(status, JsonDocument.write(document));
  }

  /** Returns a plain-text response. */
  static Buffered text(String text) {
    return bytes(ContentTypes.TEXT, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns a 200 response with the given content type and body. */
  static Buffered bytes(String contentType, byte[] body) {
    JsonBuffer out = new JsonBuffer(body.length).raw(body, 0, body.length);
    return new Buffered(200, contentType, out, Map.of());
  }

  /** Returns a buffered NDJSON response. */
  static Buffered lines(JsonBuffer body, Map<String, String> headers) {
    return new Buffered(200, ContentTypes.NDJSON, body, headers);
  }

  /** Returns a streamed NDJSON response. */
  static Streamed lineStream(StreamBody body, Map<String, String> headers) {
    return new Streamed(ContentTypes.NDJSON, headers, body);
  }

  /** Returns a stream of server-sent events. */
  static Streamed eventStream(StreamBody body, Map<String, String> headers) {
    return new Streamed(ContentTypes.EVENT_STREAM, headers, body);
  }

  /**
   * Returns a 304 response, meaning that the client's cached copy is current (RFC 9110, 15.4.5).
   */
  static Buffered notModified() {
    return new Buffered(304, ContentTypes.TEXT, new JsonBuffer(0), Map.of());
  }

  /** Returns a 204 response. */
  static Buffered noContent() {
    return new Buffered(204, ContentTypes.JSON, new JsonBuffer(0), Map.of());
  }

  /** Returns a 204 response with an {@code Allow} header. */
  static Buffered allow(List<String> methods) {
    return new Buffered(
        204, ContentTypes.JSON, new JsonBuffer(0), Map.of("Allow", String.join(", ", methods)));
  }

  /**
   * Returns an error response, with {@code Retry-After}, {@code Allow} and {@code WWW-Authenticate}
   * headers where they apply.
   */
  static Buffered problem(Problem problem) {
    return problemWithBody(problem, problem.toJson());
  }

  /** Like {@link #problem(Problem)}, with the members of a non-empty JSON object at the end. */
  static Buffered problem(Problem problem, JsonBuffer object) {
    JsonBuffer body = problem.toJson();
    body.truncateTo(body.lengthBytes() - 1);
    return problemWithBody(problem, body.raw(',').raw(object.array(), 1, object.lengthBytes()));
  }

  private static Buffered problemWithBody(Problem problem, JsonBuffer body) {
    Map<String, String> headers = new LinkedHashMap<>();
    long retryAfter = problem.retryAfterSeconds();
    if (retryAfter > 0) {
      headers.put("Retry-After", Long.toString(retryAfter));
    }
    if (problem.attributes().get("allow") instanceof List<?> methods) {
      headers.put("Allow", String.join(", ", methods.stream().map(String::valueOf).toList()));
    }
    if (problem.status() == 401) {
      headers.put("WWW-Authenticate", CHALLENGE);
    }
    return new Buffered(
        problem.status(), ContentTypes.PROBLEM, body.raw('\n'), headers, Optional.of(problem));
  }
}
