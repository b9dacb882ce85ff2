package io.ottla.http.server;

import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import java.io.StringWriter;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/**
 * Converts a request body for the audit log. The result is JSON without secrets. Spaces separate
 * the values of a log line, so those within strings are escaped. Stateless.
 */
final class AuditFields {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
          .build();

  /**
   * The resources to which clients may send a webhook's URL, secret or headers, or a schema's
   * metadata.
   */
  private static final Set<String> CONFIDENTIAL_RESOURCES =
      Set.of("webhook", "incoming-webhook", "queue", "manifest", "registry");

  /** Their only fields whose text is logged, so that a misspelled field is hidden too. */
  private static final Set<String> PUBLIC_FIELDS =
      Set.of(
          "name",
          "cluster",
          "topic",
          "topics",
          "from",
          "ordered",
          "filter",
          "owner",
          "id",
          "since",
          "until",
          "forward_headers",
          "verification",
          "id_from",
          "key_from",
          "keep_headers",
          "schemaType",
          "compatibility",
          "compatibilityLevel",
          "mode");

  /** The fields that name the location of a backup. They are logged from the query too. */
  private static final List<String> LOCATION_FIELDS = List.of("from", "to");

  private static final String HIDDEN = "(hidden)";

  private AuditFields() {}

  /** Returns an empty string if the body is streamed, or is not a JSON object. */
  static String of(Route route, Request request, int status) {
    boolean isRegistry = route.segments().getFirst().equals("registry");
    if (isRegistry && route.method().equals("DELETE")) {
      return Boolean.parseBoolean(request.query().get("permanent")) ? "{\"permanent\":true}" : "";
    }
    boolean isConfidential = CONFIDENTIAL_RESOURCES.contains(route.segments().getFirst());
    List<String> locations =
        Set.of("backup", "restore").contains(route.segments().getLast())
            ? LOCATION_FIELDS
            : List.of();
    // A location with credentials is rejected as invalid.
    boolean isInvalid = status == 400 || status == 422;
    StringWriter text = new StringWriter();
    try (JsonParser in =
            JSON.createParser(
                ObjectReadContext.empty(), request.body(), 0, request.bodyLengthBytes());
        JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
      JsonToken first = in.nextToken();
      if (first == null ? locations.isEmpty() : first != JsonToken.START_OBJECT) {
        return "";
      }
      out.writeStartObject();
      for (String name : locations) {
        String location = request.query().get(name);
        if (location != null) {
          out.writeStringProperty(name, isInvalid ? HIDDEN : location);
        }
      }
      for (String name = in.nextName(); name != null; name = in.nextName()) {
        JsonToken value = in.nextToken();
        boolean mayContainText = value == JsonToken.VALUE_STRING || value.isStructStart();
        out.writeName(name);
        boolean isSecret =
            (isConfidential && !PUBLIC_FIELDS.contains(name))
                || (isInvalid && locations.contains(name));
        if (mayContainText && isSecret) {
          in.skipChildren();
          out.writeString(HIDDEN);
        } else {
          out.copyCurrentStructure(in);
        }
      }
      out.writeEndObject();
    } catch (JacksonException | NumberFormatException e) {
      return "";
    }
    return text.toString().replace(" ", "\\u0020");
  }
}
