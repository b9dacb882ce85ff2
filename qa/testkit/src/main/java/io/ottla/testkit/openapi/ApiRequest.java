package io.ottla.testkit.openapi;

import io.ottla.testkit.Api;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/**
 * A request that was made from a description. Names may occur twice. Immutable.
 *
 * @param path the parameters of the path, as text
 * @param query the parameters of the query, as text
 * @param headers the headers, without those about the body
 * @param mediaType the type of the body; empty if there is no body
 * @param members the members of a JSON body, as JSON; empty for other bodies
 * @param otherBody the body if it is no JSON object
 */
public record ApiRequest(
    Operation operation,
    List<Field> path,
    List<Field> query,
    List<Field> headers,
    String mediaType,
    List<Field> members,
    String otherBody) {
  /** The media type of JSON. */
  public static final String JSON = "application/json";

  /** A name with its value. */
  public record Field(String name, String value) {}

  /** The places of a request's fields. */
  public enum Place {
    PATH,
    QUERY,
    HEADER,
    BODY
  }

  /** Returns the same request without fields of that name in that place. */
  public ApiRequest without(Place place, String name) {
    return with(place, fields(place).stream().filter(field -> !field.name().equals(name)).toList());
  }

  /** Returns the same request with one more field, even if it has one of that name. */
  public ApiRequest and(Place place, String name, String value) {
    List<Field> fields = new ArrayList<>(fields(place));
    fields.add(new Field(name, value));
    return with(place, fields);
  }

  /** Returns the same request with that value instead of others of that name. */
  public ApiRequest with(Place place, String name, String value) {
    return without(place, name).and(place, name, value);
  }

  /** Returns the fields in that place. */
  public List<Field> fields(Place place) {
    return switch (place) {
      case PATH -> path;
      case QUERY -> query;
      case HEADER -> headers;
      case BODY -> members;
    };
  }

  private ApiRequest with(Place place, List<Field> fields) {
    return new ApiRequest(
        operation,
        place == Place.PATH ? fields : path,
        place == Place.QUERY ? fields : query,
        place == Place.HEADER ? fields : headers,
        mediaType,
        place == Place.BODY ? fields : members,
        otherBody);
  }

  /** Returns the path and the query, percent-encoded. */
  public String target() {
    String target = operation.path();
    for (Field field : path) {
      target = target.replace("{" + field.name() + "}", Api.encoded(field.value()));
    }
    StringJoiner joined = new StringJoiner("&", "?", "").setEmptyValue("");
    query.forEach(
        field -> joined.add(Api.encoded(field.name()) + "=" + Api.encoded(field.value())));
    return target + joined;
  }

  /** Returns the body; empty if there is none. */
  public byte[] body() {
    if (!mediaType.equals(JSON) || !otherBody.isEmpty()) {
      return otherBody.getBytes(StandardCharsets.UTF_8);
    }
    StringJoiner joined = new StringJoiner(",", "{", "}");
    members.forEach(member -> joined.add("\"" + member.name() + "\":" + member.value()));
    return joined.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the request as it is sent over a connection (RFC 9112).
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
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.writeBytes(head.toString().getBytes(StandardCharsets.UTF_8));
    all.writeBytes(body);
    return all.toByteArray();
  }

  @Override
  public String toString() {
    return operation.method() + " " + target() + " " + new String(body(), StandardCharsets.UTF_8);
  }
}
