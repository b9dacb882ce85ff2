package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A registered producer. Immutable.
 *
 * @param id unique in the deployment, never reused
 * @param name a label, which need not be unique
 */
public record Producer(
    @JsonProperty("id") long id,
    @JsonProperty("name") String name,
    @JsonProperty("created_at_ms") long createdAtMs) {
  public Producer {
    if (!Names.isLabel(name)) {
      throw new IllegalArgumentException("invalid producer name");
    }
  }
}
