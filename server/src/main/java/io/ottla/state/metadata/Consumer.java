package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;

/**
 * A registered consumer. Immutable.
 *
 * @param id unique in the deployment, never reused
 * @param group the consumer group it belongs to
 * @param owner the principal that created it
 */
public record Consumer(
    @JsonProperty("id") long id,
    @JsonProperty("group") String group,
    @JsonProperty("created_at_ms") long createdAtMs,
    @JsonProperty("owner") Owner owner)
    implements Registration {
  public Consumer {
    if (!Names.isLabel(group)) {
      throw new IllegalArgumentException("invalid group name");
    }
    // The memory budget assumes that the replicas in a process share the name.
    group = group.intern();
  }
}
