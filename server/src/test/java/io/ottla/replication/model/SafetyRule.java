package io.ottla.replication.model;

/**
 * The rules that must hold before a replica that has lost data votes again. Each constant names the
 * production code that enforces it.
 */
enum SafetyRule {
  /**
   * A replica that has lost data neither votes nor acks until it is rebuilt. See {@code
   * ReplicaValidator}.
   */
  LOST_REPLICA_DOES_NOT_VOTE,
  /** A lost replica is rebuilt only from a leader. See {@code HostedReplica.minCheckpointIndex}. */
  SOURCE_IS_LEADER,
  /** The source confirms its leadership after the data loss. See {@code LocalLink.openSource}. */
  LEADERSHIP_IS_CONFIRMED,
  /**
   * The copy covers every entry that was in the source's journal when it was requested. See {@code
   * RaftInbox.openSource}.
   */
  COPY_COVERS_SOURCE_JOURNAL,
  /**
   * The source first closes its connections to the lost replica. See {@code RaftInbox.openSource}.
   */
  LINKS_ARE_CLOSED,
  /**
   * If the persisted vote is lost, all other members must report their terms. See {@code
   * ReplicaRebuilds.isVoteKnown}.
   */
  ALL_PEERS_REPORT_TERM,
  /**
   * A replica whose persisted vote is lost records a vote for itself. See {@code
   * ReplicaRebuild.commit}.
   */
  VOTES_FOR_ITSELF,
  /**
   * All other nodes fence a replaced node before its replacement joins. See {@code
   * DeploymentBootstrap}.
   */
  REPLACED_NODE_IS_FENCED,
  /**
   * A copy replaces the local journal only if it is at least as up to date. See {@code
   * ReplicaSource.Requirement}.
   */
  COPY_COVERS_LOCAL_JOURNAL
}
