package io.ottla.ratis;

import org.apache.ratis.protocol.RaftGroupId;

/**
 * Lets a transport postpone the elections of its server's replicas. Ratis consults the policy if
 * the server's {@code RaftServerRpc} implements this interface. Thread-safe.
 */
public interface ElectionPolicy {
  /**
   * Returns whether a follower whose election timeout has expired may become a candidate. If not,
   * it asks again after another timeout. Called under the replica's lock, so it must not block.
   */
  boolean mayStartElection(RaftGroupId group);
}
