package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The definition of a schema. Immutable.
 *
 * @param type {@code AVRO}, {@code JSON} or {@code PROTOBUF}
 * @param text the schema, of at most 256 KiB
 * @param references the registered schemas that the text refers to
 */
@Experimental
public record Schema(String type, String text, List<Reference> references) {
  /**
   * A dependency of a schema.
   *
   * @param name the Avro type name, {@code $ref} or Protobuf import by which the text refers to it
   * @param subject the subject under which it is registered
   * @param version its version in that subject
   */
  public record Reference(String name, String subject, int version) {
    static Reference of(Fields fields) {
      return new Reference(fields.text("name"), fields.text("subject"), fields.integer("version"));
    }

    Map<String, Object> toFields() {
      return Map.of("name", name, "subject", subject, "version", version);
    }
  }

  /** Copies the references. */
  public Schema {
    references = List.copyOf(references);
  }

  static Schema of(Fields fields) {
    return new Schema(
        Objects.requireNonNullElse(fields.optionalText("schemaType"), "AVRO"),
        fields.text("schema"),
        fields.objects("references", Reference::of));
  }

  Request addTo(Request request) {
    return request
        .field("schemaType", type)
        .field("schema", text)
        .field("references", references.stream().map(Reference::toFields).toList());
  }
}
