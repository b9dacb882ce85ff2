package io.ottla.replication.model;

/** The conditions under which a replica that has lost something votes again. */
enum Condition {
  /** A lost replica does not vote or ack before it is rebuilt: {@code ReplicaValidator}. */
  LOST_DOES_NOT_VOTE,
  /** Only a leader is the source of a lost replica: {@code HostedReplica.leastIndexFor}. */
  SOURCE_LEADS,
  /** The source's lead is proven after the loss: {@code LocalLink.source}. */
  LEAD_IS_PROVEN,
  /** The copy has all that the source had in its journal: {@code RaftInbox.source}. */
  COPY_HAS_THE_JOURNAL,
  /** The source's links to the lost replica are closed first: {@code RaftInbox.source}. */
  LINKS_ARE_CLOSED,
  /** All others must tell their terms if the vote is lost: {@code ReplicaRebuilds.isVoteKnown}. */
  ALL_TELL_THEIR_TERM,
  /** A replica whose vote is lost votes for itself: {@code ReplicaRebuild.complete}. */
  VOTES_FOR_ITSELF,
  /** All others refuse a replaced node before its heir takes part: {@code DeploymentBootstrap}. */
  FORMER_IS_REFUSED,
  /** A copy takes the place of a journal that has no more: {@code ReplicaSource.Needed}. */
  COPY_IS_JUDGED
}
