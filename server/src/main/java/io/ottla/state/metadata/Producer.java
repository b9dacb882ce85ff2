package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;

/**
 * A registered producer. Immutable.
 *
 * @param id unique in the deployment, never reused
 * @param name a label, which need not be unique
 * @param owner the principal that created it
 */
public record Producer(
    @JsonProperty("id") long id,
    @JsonProperty("name") String name,
    @JsonProperty("created_at_ms") long createdAtMs,
    @JsonProperty("owner") Owner owner)
    implements Registration {
  public Producer {
    if (!Names.isLabel(name)) {
      throw new IllegalArgumentException("invalid producer name");
    }
    // The memory budget assumes that the replicas in a process share the name.
    name = name.intern();
  }
}
