package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;

/**
 * A registered producer. Immutable.
 *
 * @param id unique in the deployment, never reused
 * @param name a label, which need not be unique
 * @param createdAtMs by the wall clock, in epoch milliseconds
 * @param guardedCreatedAtMs the same moment by the guarded clock, for expiry
 * @param owner the principal that created it
 */
public record Producer(
    @JsonProperty("id") long id,
    @JsonProperty("name") String name,
    @JsonProperty("created_at_ms") long createdAtMs,
    @JsonProperty("guarded_created_at_ms") long guardedCreatedAtMs,
    @JsonProperty("owner") Owner owner)
    implements Registration {
  public Producer {
    if (!Names.isLabel(name)) {
      throw new IllegalArgumentException("invalid producer name");
    }
    // The memory budget assumes that the replicas in a process share the name.
    name = name.intern();
  }

  public Producer(long id, String name, ClockReading createdAt, Owner owner) {
    this(id, name, createdAt.wallMs(), createdAt.guardedMs(), owner);
  }
}
