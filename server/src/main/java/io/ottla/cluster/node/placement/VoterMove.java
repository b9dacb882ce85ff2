package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * An ongoing move of a controller quorum voter, together with its directory. Immutable.
 *
 * <p>Unlike in a {@link Reassignment}, the voter is assigned to the target from the start. The
 * source stops the voter and the target copies its directory without any further command, so the
 * move completes even if the quorum has lost another voter and cannot commit one.
 *
 * @param id index of the entry that started the move, which also identifies the new assignment
 * @param source the previous assignment, whose directory is copied
 * @param to the target node
 */
public record VoterMove(
    @JsonProperty("id") long id,
    @JsonProperty("name") BrokerName name,
    @JsonProperty("source") BrokerAssignment source,
    @JsonProperty("to") int to) {
  /** Returns the source node. */
  public int from() {
    return source.node();
  }

  /**
   * Returns whether the voter is returning to its source after a failed move. Since {@link
   * #source}, it has then been assigned only to the target of that move.
   */
  @JsonIgnore
  public boolean isReturn() {
    return from() == to;
  }
}
