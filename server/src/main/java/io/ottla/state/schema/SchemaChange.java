package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.security.authorization.Owner;
import java.util.List;

/** A change to one subject, which the caller has validated against one revision. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
public sealed interface SchemaChange {
  String subject();

  /** Adds a version with an unused number, or restores a soft-deleted one with the same id. */
  @JsonTypeName("add_version")
  record AddVersion(
      @JsonProperty("subject") String subject,
      @JsonProperty("number") int number,
      @JsonProperty("schema") RegisteredSchema schema,
      @JsonProperty("owner") Owner owner)
      implements SchemaChange {}

  /** Deletes versions. Permanently deleting the last one also resets the subject's settings. */
  @JsonTypeName("delete_versions")
  record DeleteVersions(
      @JsonProperty("subject") String subject,
      @JsonProperty("numbers") List<Integer> numbers,
      @JsonProperty("permanent") boolean permanent)
      implements SchemaChange {
    public DeleteVersions {
      numbers = List.copyOf(numbers);
    }
  }

  /** Replaces the settings of a subject, or of {@link SchemaRegistry#DEFAULTS}. */
  @JsonTypeName("replace_settings")
  record ReplaceSettings(
      @JsonProperty("subject") String subject, @JsonProperty("settings") SubjectSettings settings)
      implements SchemaChange {}
}
