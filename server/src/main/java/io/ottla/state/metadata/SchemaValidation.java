package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.Subject;
import java.util.Locale;

/** How a topic validates values against the schemas of its {@link Topic#valueSubject}. */
public enum SchemaValidation {
  /** Any value is accepted. */
  @JsonProperty("off")
  OFF,
  /**
   * A value is stored with a schema id in Confluent's wire format, and must match that schema. So
   * must a key, if {@link Topic#keySubject} has a version.
   */
  @JsonProperty("framed")
  FRAMED,
  /** A value is stored as plain JSON, and must match the latest version, a JSON Schema. */
  @JsonProperty("plain")
  PLAIN;

  /** Returns whether a subject suits this mode, as far as that is known without a parser. */
  boolean canUse(Subject subject) {
    return switch (this) {
      case OFF -> true;
      case FRAMED -> subject.latest().isPresent();
      case PLAIN ->
          subject.latest().filter(version -> version.schema().type().equals("JSON")).isPresent();
    };
  }

  /** Returns the name used by both protocols and on disk. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns whether a topic with this setting and name also validates its keys. */
  public boolean validatesKeys(SchemaRegistry registry, String topicName) {
    return this == FRAMED && registry.subject(Topic.keySubject(topicName)).latest().isPresent();
  }
}
