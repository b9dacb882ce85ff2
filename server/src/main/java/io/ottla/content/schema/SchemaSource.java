package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The text of a schema, and of all schemas that it depends on. Immutable.
 *
 * @param text for Protobuf, either a .proto file or a {@code FileDescriptorProto} in base64
 * @param references the texts of the direct and indirect references by name, each after those that
 *     it depends on
 */
public record SchemaSource(SchemaFormat format, String text, Map<String, String> references) {
  /** The maximum size of a schema's own text in UTF-8. */
  public static final int MAX_TEXT_BYTES = 256 << 10;

  /** The maximum number of direct and indirect references. */
  public static final int MAX_REFERENCES = 100;

  /** The maximum size of a schema with all its references in UTF-8. */
  public static final int MAX_TOTAL_BYTES = 1 << 20;

  /** The maximum nesting depth of a schema's text. */
  static final int MAX_DEPTH = 100;

  /** Copies the references, and keeps their order. */
  public SchemaSource {
    references = Collections.unmodifiableMap(new LinkedHashMap<>(references));
  }

  /** Returns the size of all texts in UTF-8. */
  public long totalBytes() {
    return sizeBytes(text) + references.values().stream().mapToLong(SchemaSource::sizeBytes).sum();
  }

  void checkLimits() throws InvalidSchemaException {
    if (text.isBlank()) {
      throw new InvalidSchemaException("the schema is empty");
    }
    if (sizeBytes(text) > MAX_TEXT_BYTES) {
      throw new InvalidSchemaException("the schema exceeds " + MAX_TEXT_BYTES + " bytes");
    }
    if (references.size() > MAX_REFERENCES) {
      throw new InvalidSchemaException(
          "the schema has more than " + MAX_REFERENCES + " direct and indirect references");
    }
    if (totalBytes() > MAX_TOTAL_BYTES) {
      throw new InvalidSchemaException(
          "the schema and its references exceed " + MAX_TOTAL_BYTES + " bytes");
    }
  }

  private static long sizeBytes(String text) {
    return text.getBytes(UTF_8).length;
  }
}
