package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;

/**
 * A schema as a client submitted it, which may be invalid. Immutable.
 *
 * @param type {@code AVRO}, {@code JSON} or {@code PROTOBUF}
 * @param metadata the client's tags and properties, as a JSON object with sorted members
 */
public record SchemaDefinition(
    @JsonProperty("type") String type,
    @JsonProperty("text") String text,
    @JsonProperty("references") List<Reference> references,
    @JsonProperty("metadata") Optional<String> metadata) {
  /** The footprint of a reference on three replicas, without its strings. */
  private static final int REFERENCE_BYTES = 192;

  public SchemaDefinition {
    // The replicas in one process share the strings, so that they count only once.
    type = type.intern();
    text = text.intern();
    metadata = metadata.map(String::intern);
    references = List.copyOf(references);
  }

  /**
   * A dependency on another schema.
   *
   * @param name what the text calls it: an Avro type name, a {@code $ref} or an imported file
   */
  public record Reference(
      @JsonProperty("name") String name,
      @JsonProperty("subject") String subject,
      @JsonProperty("version") int version) {
    public Reference {
      name = name.intern();
      subject = subject.intern();
    }
  }

  /** Returns an upper bound on its bytes in the heap and as JSON, without a constant overhead. */
  public long sizeBytes() {
    long sizeBytes = sizeOf(text) + sizeOf(metadata.orElse(""));
    for (Reference reference : references) {
      sizeBytes += REFERENCE_BYTES + sizeOf(reference.name()) + sizeOf(reference.subject());
    }
    return sizeBytes;
  }

  /** Returns an upper bound on the bytes of a string, both in the heap and as JSON. */
  static long sizeOf(String string) {
    boolean isLatin1 = string.chars().allMatch(character -> character <= 0xff);
    long heapBytes = isLatin1 ? string.length() : 2L * string.length();
    return Math.max(heapBytes, string.chars().map(SchemaDefinition::maxJsonBytes).sum());
  }

  private static int maxJsonBytes(int character) {
    return switch (character) {
      case '"', '\\', '\n', '\r', '\t' -> 2;
      default -> character < ' ' || character > '~' ? 6 : 1;
    };
  }
}
