package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.TopicPartition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request that can be sent repeatedly. Built by one thread, and not modified afterwards.
 */
@Internal
public final class Request {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private final String method;
  private final String path;
  private final List<String> query = new ArrayList<>();
  private final Map<String, String> headers = new LinkedHashMap<>();
  private final Map<String, Object> fields = new LinkedHashMap<>();
  private @Nullable ByteBuffer body;
  private Duration timeout = DEFAULT_TIMEOUT;
  private Duration maxWait = Duration.ZERO;
  private boolean isUpload;

  private Request(Request other) {
    this.method = other.method;
    this.path = other.path;
    this.timeout = other.timeout;
    query.addAll(other.query);
    headers.putAll(other.headers);
    fields.putAll(other.fields);
  }

  private Request(String method, String... segments) {
    if (List.of(segments).contains("")) {
      // The path would otherwise address the whole collection.
      throw new IllegalArgumentException("a name must not be empty");
    }
    this.method = method;
    List<String> encoded = new ArrayList<>();
    for (String segment : segments) {
      // Version 1.0 has accepted names that a path cannot hold.
      boolean hasDotSegment =
          ("/" + segment + "/").contains("/./") || ("/" + segment + "/").contains("/../");
      if (hasDotSegment) {
        query.add("path_name=" + urlEncode(segment));
      }
      encoded.add(hasDotSegment ? "-" : urlEncode(segment));
    }
    this.path = "/" + String.join("/", encoded);
  }

  public static Request get(String... segments) {
    return new Request("GET", segments);
  }

  public static Request post(String... segments) {
    return new Request("POST", segments);
  }

  public static Request patch(String... segments) {
    return new Request("PATCH", segments);
  }

  /** Creates a PUT request for the path with these segments. */
  public static Request put(String... segments) {
    return new Request("PUT", segments);
  }

  public static Request delete(String... segments) {
    return new Request("DELETE", segments);
  }

  /** Adds a query parameter, unless its value is null. */
  public Request query(String name, @Nullable Object value) {
    if (value != null) {
      query.add(urlEncode(name) + "=" + urlEncode(value.toString()));
    }
    return this;
  }

  public Request header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  /** Adds a field to the JSON body, unless its value is null. */
  public Request field(String name, @Nullable Object value) {
    if (value != null) {
      fields.put(name, value);
    }
    return header("Content-Type", "application/json");
  }

  /** Adds fields to the JSON body. */
  public Request fields(Map<String, Object> values) {
    values.forEach(this::field);
    return this;
  }

  /** Adds the {@code offsets} field used by commit and seek requests. */
  public Request offsets(Map<TopicPartition, Long> offsets) {
    List<Object> rows = new ArrayList<>();
    for (TopicPartition partition : offsets.keySet()) {
      Map<String, Object> row = new LinkedHashMap<>();
      row.put("topic", partition.topic());
      row.put("partition", partition.partition());
      row.put("offset", offsets.get(partition));
      rows.add(row);
    }
    return field("offsets", rows);
  }

  /** Sets the body to a serialized JSON document. The array is not copied. */
  public Request json(byte[] document) {
    this.body = ByteBuffer.wrap(document);
    return header("Content-Type", "application/json");
  }

  /**
   * Sets the body to the NDJSON at the start of an array, of which any failed attempt may have
   * stored a part. It is not copied.
   */
  public Request upload(byte[] lines, int lengthBytes) {
    this.body = ByteBuffer.wrap(lines, 0, lengthBytes);
    this.isUpload = true;
    return header("Content-Type", "application/x-ndjson");
  }

  /** {@return a copy of an administrative request that only asks for its plan} */
  public Request asDryRun() {
    return fields.containsKey("dry_run") ? this : new Request(this).query("dry_run", true);
  }

  boolean isUpload() {
    return isUpload;
  }

  /** Compresses the body that has been set. */
  public Request gzip() {
    this.body = ByteBuffer.wrap(gzip(Objects.requireNonNull(body).array(), body.limit()));
    return header("Content-Encoding", "gzip");
  }

  private static byte[] gzip(byte[] uncompressed, int lengthBytes) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream(lengthBytes / 4);
    try (OutputStream out = new FastGzip(compressed)) {
      out.write(uncompressed, 0, lengthBytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return compressed.toByteArray();
  }

  /** A gzip stream at the fastest level, since events compress well at any level. */
  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, 8_192);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  /** Sets the timeout of one attempt, up to the end of its response. */
  public Request timeout(Duration duration) {
    this.timeout = duration;
    return this;
  }

  /** Sets how long the server may wait for events, which is added to each timeout and deadline. */
  public Request maxWait(Duration duration) {
    this.maxWait = duration;
    return this;
  }

  Duration maxWait() {
    return maxWait;
  }

  String method() {
    return method;
  }

  Map<String, String> headers() {
    return headers;
  }

  /** Returns the body, which begins at the start of its array; null if there is none. */
  public @Nullable ByteBuffer body() {
    return fields.isEmpty() ? body : ByteBuffer.wrap(Json.write(fields));
  }

  public Duration timeout() {
    return timeout;
  }

  /** Returns the percent-encoded path and query. */
  String target() {
    return query.isEmpty() ? path : path + "?" + String.join("&", query);
  }

  private static String urlEncode(String text) {
    return URLEncoder.encode(Utf8.requireEncodable(text), StandardCharsets.UTF_8)
        .replace("+", "%20");
  }
}
