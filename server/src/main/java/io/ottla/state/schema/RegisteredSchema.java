package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A valid schema with its id. Immutable.
 *
 * @param id the id in the wire format, which is not negative
 * @param fingerprint a hash of the normal form, the metadata and the referenced schemas. Schemas
 *     with equal fingerprints are interchangeable, even across clusters
 */
public record RegisteredSchema(
    @JsonProperty("id") int id,
    @JsonProperty("fingerprint") String fingerprint,
    @JsonProperty("definition") SchemaDefinition definition) {
  public RegisteredSchema {
    fingerprint = fingerprint.intern();
  }

  public String type() {
    return definition.type();
  }

  public String text() {
    return definition.text();
  }
}
