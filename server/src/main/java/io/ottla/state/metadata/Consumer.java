package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;

/**
 * A registered consumer. Immutable.
 *
 * @param id unique in the deployment, never reused
 * @param group the consumer group it belongs to
 * @param createdAtMs by the wall clock, in epoch milliseconds
 * @param guardedCreatedAtMs the same moment by the guarded clock, for expiry
 * @param owner the principal that created it
 */
public record Consumer(
    @JsonProperty("id") long id,
    @JsonProperty("group") String group,
    @JsonProperty("created_at_ms") long createdAtMs,
    @JsonProperty("guarded_created_at_ms") long guardedCreatedAtMs,
    @JsonProperty("owner") Owner owner)
    implements Registration {
  public Consumer {
    if (!Names.isLabel(group)) {
      throw new IllegalArgumentException("invalid group name");
    }
    // The memory budget assumes that the replicas in a process share the name.
    group = group.intern();
  }

  public Consumer(long id, String group, ClockReading createdAt, Owner owner) {
    this(id, group, createdAt.wallMs(), createdAt.guardedMs(), owner);
  }
}
