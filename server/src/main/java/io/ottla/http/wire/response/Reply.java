package io.ottla.http.wire.response;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.JsonDocument;
import io.ottla.http.problem.Problem;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** An answer to a request. */
public sealed interface Reply {
  /** The way in which programs send a token. */
  String BEARER_CHALLENGE = "Bearer realm=\"ottla\"";

  /** The ways to send credentials, as a 401 has to list them (RFC 9110, 11.6.1). */
  String CHALLENGE = "Basic realm=\"ottla\", charset=\"UTF-8\", " + BEARER_CHALLENGE;

  /** The status. */
  int status();

  /** The media type of the body. */
  String contentType();

  /** Headers beside the content type and length. */
  Map<String, String> headers();

  /** The problem that the answer reports; empty if it reports none. */
  default Optional<Problem> problem() {
    return Optional.empty();
  }

  /** Returns the same answer with one more header. */
  Reply with(String header, String value);

  /** Returns the same answer with more headers. */
  default Reply with(Map<String, String> more) {
    Reply reply = this;
    for (Map.Entry<String, String> header : more.entrySet()) {
      reply = reply.with(header.getKey(), header.getValue());
    }
    return reply;
  }

  private static Map<String, String> with(
      Map<String, String> headers, String header, String value) {
    Map<String, String> more = new LinkedHashMap<>(headers);
    more.put(header, value);
    return more;
  }

  /** An answer that is complete before it is sent. Its buffer belongs to the reply from then on. */
  record Whole(
      int status,
      String contentType,
      JsonBuffer body,
      Map<String, String> headers,
      Optional<Problem> problem)
      implements Reply {
    /** Creates an answer that reports no problem. */
    Whole(int status, String contentType, JsonBuffer body, Map<String, String> headers) {
      this(status, contentType, body, headers, Optional.empty());
    }

    @Override
    public Whole with(String header, String value) {
      return new Whole(status, contentType, body, Reply.with(headers, header, value), problem);
    }
  }

  /** An answer with status 200 that is written as its parts come. It ends with its connection. */
  record Streamed(String contentType, Map<String, String> headers, StreamBody body)
      implements Reply {
    @Override
    public int status() {
      return 200;
    }

    @Override
    public Streamed with(String header, String value) {
      return new Streamed(contentType, Reply.with(headers, header, value), body);
    }
  }

  /**
   * Returns an answer in JSON. It ends with a line feed, so that a terminal's prompt begins a line.
   */
  static Whole json(int status, JsonBuffer body) {
    return new Whole(status, ContentTypes.JSON, body.raw('\n'), Map.of());
  }

  /** Returns an answer whose body is the JSON of a record. */
  static Whole json(int status, Record document) {
    return json(status, JsonDocument.write(document));
  }

  /** Returns text for a person. */
  static Whole text(String text) {
    return whole(ContentTypes.TEXT, text.getBytes(StandardCharsets.UTF_8), Map.of());
  }

  /** Returns a picture in PNG, which browsers may keep for a day. */
  static Whole image(byte[] png) {
    return whole(ContentTypes.PNG, png, Map.of("Cache-Control", "max-age=86400"));
  }

  /** Returns a body of any type. */
  static Whole bytes(String contentType, byte[] body) {
    return whole(contentType, body, Map.of());
  }

  private static Whole whole(String contentType, byte[] body, Map<String, String> headers) {
    JsonBuffer out = new JsonBuffer(body.length).raw(body, 0, body.length);
    return new Whole(200, contentType, out, headers);
  }

  /** Returns an answer with one JSON value per line. */
  static Whole lines(JsonBuffer body, Map<String, String> headers) {
    return new Whole(200, ContentTypes.NDJSON, body, headers);
  }

  /** Returns a stream with one JSON value per line. */
  static Streamed lineStream(StreamBody body, Map<String, String> headers) {
    return new Streamed(ContentTypes.NDJSON, headers, body);
  }

  /** Returns a stream of server-sent events. */
  static Streamed eventStream(StreamBody body, Map<String, String> headers) {
    return new Streamed(ContentTypes.EVENT_STREAM, headers, body);
  }

  /** Returns a stream that clients save as a file of this name. */
  static Streamed archive(String fileName, StreamBody body) {
    return new Streamed(
        ContentTypes.TAR,
        Map.of("Content-Disposition", "attachment; filename=\"" + fileName + "\""),
        body);
  }

  /** Returns an answer with status 304: the client has the current body (RFC 9110, 15.4.5). */
  static Whole notModified() {
    return new Whole(304, ContentTypes.TEXT, new JsonBuffer(0), Map.of());
  }

  /** Returns an answer with status 204 and without a body. */
  static Whole noContent() {
    return new Whole(204, ContentTypes.JSON, new JsonBuffer(0), Map.of());
  }

  /** Returns an answer with status 204 that lists the allowed methods. */
  static Whole allow(List<String> methods) {
    return new Whole(
        204, ContentTypes.JSON, new JsonBuffer(0), Map.of("Allow", String.join(", ", methods)));
  }

  /** Returns a problem document. */
  static Whole problem(Problem problem) {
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
    return new Whole(
        problem.status(),
        ContentTypes.PROBLEM,
        problem.toJson().raw('\n'),
        headers,
        Optional.of(problem));
  }
}
