package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A registered consumer. Immutable.
 *
 * @param id unique in the deployment, never reused
 * @param group the consumer group it belongs to
 */
public record Consumer(
    @JsonProperty("id") long id,
    @JsonProperty("group") String group,
    @JsonProperty("created_at_ms") long createdAtMs) {
  public Consumer {
    if (!Names.isLabel(group)) {
      throw new IllegalArgumentException("invalid group name");
    }
  }
}
