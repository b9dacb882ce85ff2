package io.ottla.http.handler.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.content.schema.SchemaFormat;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.Json;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Request;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
import io.ottla.service.admin.schema.Registration;
import io.ottla.state.schema.SchemaDefinition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Parses a schema in a request body or in a manifest. Stateless. */
public final class SchemaFields {
  private static final KnownFields REFERENCE = KnownFields.of(Set.of("name", "subject", "version"));

  /** The last four occur in responses, which clients and migration tools send back. */
  private static final KnownFields BODY =
      KnownFields.of(
              Set.of("schema", "schemaType", "references", "metadata", "ruleSet", "id", "version"))
          .and(Set.of("subject", "guid", "ts", "deleted"));

  private static final int MAX_METADATA_CHARS = 16 * 1024;
  private static final int MAX_NAME_CHARS = 1024;
  private static final JsonMapper MAPPER =
      JsonMapper.builder().enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED).build();

  private SchemaFields() {}

  static Registration parseBody(String subject, Request request) {
    Fields fields = request.bodyFields(BODY);
    // Confluent's Java client sends -1 and 0 for absent values.
    int id = fields.integer("id", -1, Integer.MAX_VALUE).orElse(-1);
    int version = fields.integer("version", -1, Registration.MAX_VERSION).orElse(0);
    if (fields.bool("deleted").orElse(false)) {
      throw fields.invalid("deleted", "must be false; register the version, and then delete it");
    }
    if (nestedObject(request, fields, "ruleSet").isPresent()) {
      throw invalidSchema("ruleSet", "rules are not supported");
    }
    SchemaDefinition definition =
        parse(
            fields,
            "schemaType",
            fields.objects("references", REFERENCE),
            nestedObject(request, fields, "metadata"));
    return new Registration(
        subject,
        definition,
        id < 0 ? OptionalInt.empty() : OptionalInt.of(id),
        version < 1 ? OptionalInt.empty() : OptionalInt.of(version));
  }

  /** Parses an entry of a manifest, whose values are untyped and whose metadata is a string. */
  public static Registration parseManifestEntry(
      Fields fields, List<Map<String, Object>> references) {
    List<Fields> referenceFields =
        references.stream().map(reference -> Fields.ofUntyped(reference, REFERENCE)).toList();
    Optional<String> metadata =
        normalizeObject(fields, "metadata", fields.text("metadata").orElse("{}"));
    return new Registration(
        fields.requiredText("subject"),
        parse(fields, "type", referenceFields, metadata),
        fields.integer("id", 0, Integer.MAX_VALUE),
        fields.integer("version", 1, Registration.MAX_VERSION));
  }

  /**
   * Parses the field {@code schema} and its type, which is Avro by default.
   *
   * @param metadata the output of {@link #normalizeObject}
   */
  private static SchemaDefinition parse(
      Fields fields, String typeField, List<Fields> referenceFields, Optional<String> metadata) {
    String typeName = fields.text(typeField).orElse(SchemaFormat.AVRO.name());
    SchemaFormat type =
        constantNamed(SchemaFormat.class, typeName)
            .orElseThrow(() -> invalidSchema(typeField, "the type must be AVRO, JSON or PROTOBUF"));
    String text = fields.text("schema").orElseThrow(() -> invalidSchema("schema", "it is missing"));
    Map<String, SchemaDefinition.Reference> references = new LinkedHashMap<>();
    for (Fields element : referenceFields) {
      SchemaDefinition.Reference reference = parseReference(element);
      SchemaDefinition.Reference earlier = references.put(reference.name(), reference);
      if (earlier != null && !earlier.equals(reference)) {
        throw element.invalid("name", "is given twice");
      }
    }
    boolean isEncodable =
        Stream.concat(Stream.of(text, metadata.orElse("")), references.keySet().stream())
            .allMatch(string -> UTF_8.newEncoder().canEncode(string));
    if (!isEncodable) {
      throw invalidSchema("schema", "it contains an unpaired surrogate");
    }
    if (metadata.isPresent() && !isValidMetadata(MAPPER.readTree(metadata.get()))) {
      throw fields.invalid(
          "metadata",
          "may have only properties (strings by name), tags (arrays of strings by path) and"
              + " sensitive (an array of strings)");
    }
    // Some editors begin a file with a byte order mark, which clients cannot parse in a string.
    String withoutMark = ByteOrderMark.strip(text);
    return new SchemaDefinition(
        type.name(), withoutMark, List.copyOf(references.values()), metadata);
  }

  /** A typed client cannot parse a listing in which any version has metadata of another shape. */
  private static boolean isValidMetadata(JsonNode metadata) {
    return metadata
        .propertyStream()
        .allMatch(member -> isValidMetadataMember(member.getKey(), member.getValue()));
  }

  private static boolean isValidMetadataMember(String name, JsonNode value) {
    return switch (name) {
      case "properties" -> value.isObject() && value.valueStream().allMatch(JsonNode::isString);
      case "tags" -> value.isObject() && value.valueStream().allMatch(SchemaFields::isStringArray);
      case "sensitive" -> isStringArray(value);
      default -> false;
    };
  }

  private static boolean isStringArray(JsonNode value) {
    return value.isArray() && value.valueStream().allMatch(JsonNode::isString);
  }

  private static SchemaDefinition.Reference parseReference(Fields fields) {
    String name = fields.requiredText("name");
    if (name.length() > MAX_NAME_CHARS) {
      throw fields.invalid("name", "must have at most " + MAX_NAME_CHARS + " characters");
    }
    int version =
        fields
            .integer("version", 1, Integer.MAX_VALUE)
            .orElseThrow(() -> fields.missing("version"));
    return new SchemaDefinition.Reference(name, fields.requiredText("subject"), version);
  }

  /** Returns the constant with this name, in any case. */
  public static <E extends Enum<E>> Optional<E> constantNamed(Class<E> type, String name) {
    return Stream.of(type.getEnumConstants())
        .filter(constant -> constant.name().equalsIgnoreCase(name))
        .findAny();
  }

  /** Extracts an object from a valid body, because {@link Fields} does not keep deep values. */
  private static Optional<String> nestedObject(Request request, Fields fields, String name) {
    if (!fields.has(name)) {
      return Optional.empty();
    }
    int from = ByteOrderMark.length(request.body(), 0, request.bodyLengthBytes());
    try (JsonParser parser = Json.parser(request.body(), from, request.bodyLengthBytes())) {
      parser.nextToken();
      while (!parser.nextName().equals(name)) {
        parser.nextToken();
        parser.skipChildren();
      }
      parser.nextToken();
      int start = (int) parser.currentTokenLocation().getByteOffset();
      parser.skipChildren();
      int end = (int) parser.currentTokenLocation().getByteOffset() + 1;
      return normalizeObject(
          fields, name, new String(request.body(), from + start, end - start, UTF_8));
    }
  }

  /** Sorts a JSON object and removes its empty members. Returns empty if none remains. */
  private static Optional<String> normalizeObject(Fields fields, String name, String json) {
    if (json.length() > MAX_METADATA_CHARS) {
      throw fields.invalid(name, "must have at most " + MAX_METADATA_CHARS + " characters");
    }
    JsonNode tree;
    try {
      tree = MAPPER.readTree(json);
    } catch (JacksonException e) {
      throw fields.invalid(name, "must be a JSON object");
    }
    if (!(tree instanceof ObjectNode object)) {
      throw fields.invalid(name, "must be a JSON object");
    }
    object.removeIf(member -> member.isNull() || (member.isContainer() && member.isEmpty()));
    return object.isEmpty() ? Optional.empty() : Optional.of(MAPPER.writeValueAsString(object));
  }

  private static ServiceException invalidSchema(String field, String reason) {
    return ServiceError.of(ErrorCode.INVALID_SCHEMA, "Invalid schema: " + reason)
        .inField(field)
        .exception();
  }
}
