package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * An unclean recovery of one Raft group, which may have lost committed entries. Immutable.
 *
 * @param id distinguishes it from the group's other rollbacks, and has no order
 */
public record Rollback(@JsonProperty("group") int group, @JsonProperty("id") long id) {}
