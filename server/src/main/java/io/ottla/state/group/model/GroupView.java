package io.ottla.state.group.model;

import java.util.Collection;
import java.util.Optional;

/**
 * A read-only view of the groups in one partition of {@code __consumer_offsets}. Thread-safe unless
 * an implementation states otherwise.
 */
public interface GroupView {
  /** Returns the group's current state, or empty if it does not exist. */
  Optional<Group> group(String name);

  /**
   * Returns all groups. The result is not an atomic snapshot: each group reflects some point during
   * the call.
   */
  Collection<Group> groups();
}
