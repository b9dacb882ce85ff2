package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * An unclean recovery of one Raft group, which may have lost committed entries. Immutable.
 *
 * @param id distinguishes it from the group's other rollbacks, and exceeds every term that preceded
 *     it. It is the first new term, or on a single server the time in epoch milliseconds
 */
public record Rollback(@JsonProperty("group") int group, @JsonProperty("id") long id) {
  /** Returns false if this is certainly not a recovery of that group after that term. */
  public boolean mayFollow(int otherGroup, long term) {
    return group == otherGroup && term < id;
  }
}
