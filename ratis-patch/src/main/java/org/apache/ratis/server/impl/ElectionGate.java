package org.apache.ratis.server.impl;

import org.apache.ratis.util.ElectionPolicy;

/**
 * Connects a follower's election timer to the transport's {@link ElectionPolicy}. The build inserts
 * the only call, with {@code io.ottla.ratis.CallRedirector}. Stateless.
 */
final class ElectionGate {
  private ElectionGate() {}

  /**
   * Returns whether a follower becomes a candidate now. This is the last condition that its timer
   * checks, under the replica's lock. If false, the term and the known leader are unchanged.
   */
  static boolean allowsElection(RaftServerImpl replica) {
    if (!replica.isRunning()) {
      return false;
    }
    if (replica.getServerRpc() instanceof ElectionPolicy policy
        && !policy.mayStartElection(replica.getMemberId().getGroupId())) {
      return false;
    }
    // Otherwise the short timeout of the first election would also limit each of its rounds.
    replica.setFirstElection("election started");
    return true;
  }
}
