package io.ottla.testkit.openapi;

import io.ottla.driver.Api;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/**
 * A request generated from an OpenAPI description. Field names may be duplicated. Immutable.
 *
 * @param path the path parameters, as text
 * @param query the query parameters, as text
 * @param headers the headers, excluding {@code Content-Type} and {@code Content-Length}
 * @param mediaType the media type of the body; empty if there is no body
 * @param bodyFields the fields of a JSON object body, with JSON-encoded values; empty for other
 *     bodies
 * @param rawBody the body, if it is not a JSON object
 */
public record ApiRequest(
    Operation operation,
    List<Field> path,
    List<Field> query,
    List<Field> headers,
    String mediaType,
    List<Field> bodyFields,
    String rawBody) {
  /** The media type of JSON. */
  public static final String JSON = "application/json";

  /** A name-value pair. */
  public record Field(String name, String value) {}

  /** The part of a request that contains a field. */
  public enum Location {
    PATH,
    QUERY,
    HEADER,
    BODY
  }

  /** Returns a copy without any field of this name at the location. */
  public ApiRequest without(Location location, String name) {
    return with(
        location, fields(location).stream().filter(field -> !field.name().equals(name)).toList());
  }

  /** Returns a copy with an additional field, keeping existing fields of the same name. */
  public ApiRequest withAdded(Location location, String name, String value) {
    List<Field> fields = new ArrayList<>(fields(location));
    fields.add(new Field(name, value));
    return with(location, fields);
  }

  /** Returns a copy with the field set, replacing existing fields of the same name. */
  public ApiRequest with(Location location, String name, String value) {
    return without(location, name).withAdded(location, name, value);
  }

  /** Returns the fields at the location. */
  public List<Field> fields(Location location) {
    return switch (location) {
      case PATH -> path;
      case QUERY -> query;
      case HEADER -> headers;
      case BODY -> bodyFields;
    };
  }

  private ApiRequest with(Location location, List<Field> fields) {
    return new ApiRequest(
        operation,
        location == Location.PATH ? fields : path,
        location == Location.QUERY ? fields : query,
        location == Location.HEADER ? fields : headers,
        mediaType,
        location == Location.BODY ? fields : bodyFields,
        rawBody);
  }

  /** Returns the path and the query, percent-encoded. */
  public String target() {
    String target = operation.path();
    for (Field field : path) {
      target = target.replace("{" + field.name() + "}", Api.urlEncode(field.value()));
    }
    StringJoiner joined = new StringJoiner("&", "?", "").setEmptyValue("");
    query.forEach(
        field -> joined.add(Api.urlEncode(field.name()) + "=" + Api.urlEncode(field.value())));
    return target + joined;
  }

  /** Returns the body; empty if there is none. */
  public byte[] body() {
    if (!mediaType.equals(JSON) || !rawBody.isEmpty()) {
      return rawBody.getBytes(StandardCharsets.UTF_8);
    }
    StringJoiner joined = new StringJoiner(",", "{", "}");
    bodyFields.forEach(field -> joined.add("\"" + field.name() + "\":" + field.value()));
    return joined.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Serializes the request in the HTTP/1.1 wire format (RFC 9112).
   *
   * @param host the value of the {@code Host} header
   */
  public byte[] bytes(String host) {
    StringBuilder head = new StringBuilder(operation.method()).append(' ').append(target());
    head.append(" HTTP/1.1\r\nHost: ").append(host).append("\r\n");
    for (Field header : headers) {
      head.append(header.name()).append(": ").append(header.value()).append("\r\n");
    }
    byte[] body = body();
    if (!mediaType.isEmpty()) {
      head.append("Content-Type: ").append(mediaType).append("\r\n");
      head.append("Content-Length: ").append(body.length).append("\r\n");
    }
    head.append("\r\n");
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(head.toString().getBytes(StandardCharsets.UTF_8));
    out.writeBytes(body);
    return out.toByteArray();
  }

  @Override
  public String toString() {
    return operation.method() + " " + target() + " " + new String(body(), StandardCharsets.UTF_8);
  }
}
