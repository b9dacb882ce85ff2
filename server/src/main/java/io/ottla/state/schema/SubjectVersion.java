package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;

/**
 * One version of a subject. Immutable.
 *
 * @param number at least 1
 * @param owner the owner whose share of the limit it uses
 * @param revision the revision of the registry that added it
 * @param deleted whether it is soft-deleted, in which case its id still resolves
 */
public record SubjectVersion(
    @JsonProperty("subject") String subject,
    @JsonProperty("number") int number,
    @JsonProperty("schema") RegisteredSchema schema,
    @JsonProperty("owner") Owner owner,
    @JsonProperty("revision") long revision,
    @JsonProperty("deleted") boolean deleted) {
  /**
   * The footprint of a version and its index entries on three replicas, without its strings. A heap
   * histogram showed about 1,400 bytes.
   */
  private static final int OVERHEAD_BYTES = 1536;

  public SubjectVersion {
    subject = subject.intern();
  }

  public int schemaId() {
    return schema.id();
  }

  /**
   * Returns its usage. A schema counts once per version that has it, so the limit also bounds
   * checkpoints, listings and exports.
   */
  long sizeBytes() {
    return OVERHEAD_BYTES + SchemaDefinition.sizeOf(subject) + schema.definition().sizeBytes();
  }

  SubjectVersion softDeleted() {
    return new SubjectVersion(subject, number, schema, owner, revision, true);
  }
}
