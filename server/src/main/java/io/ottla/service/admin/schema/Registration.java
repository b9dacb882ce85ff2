package io.ottla.service.admin.schema;

import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SubjectVersion;
import java.util.OptionalInt;

/**
 * A request to add a schema to a subject, unless the subject has it already. Immutable.
 *
 * @param id the id to keep, which makes this an import
 * @param version the version number; only an import may choose another one than the next
 */
public record Registration(
    String subject, SchemaDefinition definition, OptionalInt id, OptionalInt version) {
  /** The highest version number, which leaves room for the versions that follow an import. */
  public static final int MAX_VERSION = 999_999_999;

  /** Returns whether an existing version has the requested id and number, as far as given. */
  boolean accepts(SubjectVersion existing) {
    return id.orElse(existing.schemaId()) == existing.schemaId()
        && version.orElse(existing.number()) == existing.number();
  }
}
