package io.ottla.http.server;

import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import java.io.StringWriter;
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

  private AuditFields() {}

  /** Returns an empty string if the body is streamed, or is not a JSON object. */
  static String of(Route route, Request request) {
    boolean isRegistry = route.segments().getFirst().equals("registry");
    if (isRegistry && route.method().equals("DELETE")) {
      return Boolean.parseBoolean(request.query().get("permanent")) ? "{\"permanent\":true}" : "";
    }
    boolean isConfidential = CONFIDENTIAL_RESOURCES.contains(route.segments().getFirst());
    StringWriter text = new StringWriter();
    try (JsonParser in =
            JSON.createParser(
                ObjectReadContext.empty(), request.body(), 0, request.bodyLengthBytes());
        JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        return "";
      }
      out.writeStartObject();
      for (String name = in.nextName(); name != null; name = in.nextName()) {
        JsonToken value = in.nextToken();
        boolean mayContainText = value == JsonToken.VALUE_STRING || value.isStructStart();
        out.writeName(name);
        if (isConfidential && mayContainText && !PUBLIC_FIELDS.contains(name)) {
          in.skipChildren();
          out.writeString("(hidden)");
        } else {
          out.copyCurrentStructure(in);
        }
      }
      out.writeEndObject();
    } catch (JacksonException | NumberFormatException e) {
      return "";
    }
    return AccessLog.sanitize(text.toString().replace(" ", "\\u0020"));
  }
}
