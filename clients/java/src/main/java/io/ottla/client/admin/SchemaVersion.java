package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;

/**
 * A version of a subject. Immutable.
 *
 * @param subject the subject name
 * @param version the version number, from 1
 * @param id the schema id, with which values refer to it
 * @param schema its definition
 * @param json the JSON returned by the server
 */
@Experimental
public record SchemaVersion(String subject, int version, int id, Schema schema, String json) {
  static SchemaVersion of(Fields fields) {
    return new SchemaVersion(
        fields.text("subject"),
        fields.integer("version"),
        fields.integer("id"),
        Schema.of(fields),
        fields.json());
  }
}
