package io.ottla.replication.model;

import java.util.Optional;

/**
 * The persistent and volatile state of one replica in the model. Immutable.
 *
 * @param term the current term, persisted in {@code raft-meta}
 * @param votedFor the process voted for in that term, numbered from 1, or 0 for none; persisted
 *     with the term
 * @param log the entries of the checkpoint and the journal, each encoded as one digit, its term
 * @param votes for a candidate, a bit set of the processes that have voted for it
 * @param committed for a leader, the number of committed entries
 * @param acks for a leader, the number of entries acked by each member slot, one digit per slot.
 *     Acks take effect only in a separate commit step, which models their delay or loss
 * @param acceptsReplacement whether the replica communicates with the replacement instead of the
 *     replaced node
 * @param copy for a lost replica, the rebuild in progress
 */
record Replica(
    Role role,
    int term,
    int votedFor,
    String log,
    int votes,
    int committed,
    String acks,
    boolean acceptsReplacement,
    Optional<Copy> copy) {
  static final String NO_ACKS = "000";

  enum Role {
    FOLLOWER,
    CANDIDATE,
    LEADER,
    /** The replica has detected the loss of its journal. */
    LOST
  }

  /**
   * The progress of a lost replica's rebuild.
   *
   * @param source the process to copy from, numbered from 0
   * @param term the source's term at the time of the request
   * @param end the number of entries in the source's journal at the time of the request
   * @param isConfirmed whether another member has confirmed the source's leadership since the
   *     request
   * @param log the copied checkpoint, or an empty string until it has been copied
   */
  record Copy(int source, int term, int end, boolean isConfirmed, String log) {}

  static final Replica INITIAL =
      new Replica(Role.FOLLOWER, 0, 0, "", 0, 0, NO_ACKS, false, Optional.empty());

  boolean isLost() {
    return role == Role.LOST;
  }

  boolean isLeader() {
    return role == Role.LEADER;
  }

  /**
   * Returns this replica with the given role and persistent state, and with its volatile state
   * cleared.
   */
  Replica reset(Role newRole, int newTerm, int newVote, String newLog) {
    return new Replica(
        newRole, newTerm, newVote, newLog, 0, 0, NO_ACKS, acceptsReplacement, Optional.empty());
  }

  /** Returns this replica as a follower in the given term. Clears the vote if the term changes. */
  Replica becomeFollower(int newTerm) {
    return reset(Role.FOLLOWER, newTerm, newTerm == term ? votedFor : 0, log);
  }

  /** Returns this replica as a candidate in the next term, with only its own vote. */
  Replica becomeCandidate(int process) {
    return reset(Role.CANDIDATE, term + 1, process + 1, log).withVoteFrom(process);
  }

  Replica voteFor(Replica candidate, int process) {
    return reset(Role.FOLLOWER, candidate.term, process + 1, log);
  }

  Replica withVoteFrom(int voter) {
    return new Replica(
        role, term, votedFor, log, votes | 1 << voter, committed, acks, acceptsReplacement, copy);
  }

  Replica becomeLeader() {
    return reset(Role.LEADER, term, votedFor, log + term);
  }

  Replica withLog(String newLog) {
    return new Replica(
        role, term, votedFor, newLog, votes, committed, acks, acceptsReplacement, copy);
  }

  Replica withAck(int slot, int entryCount) {
    String newAcks = acks.substring(0, slot) + entryCount + acks.substring(slot + 1);
    return new Replica(
        role, term, votedFor, log, votes, committed, newAcks, acceptsReplacement, copy);
  }

  /**
   * Returns this leader after a commit. Clears the acks of committed entries, which no longer
   * matter.
   */
  Replica commit(int entryCount) {
    StringBuilder remainingAcks = new StringBuilder();
    for (int slot = 0; slot < acks.length(); slot++) {
      remainingAcks.append(ackedEntries(slot) > entryCount ? acks.charAt(slot) : '0');
    }
    return new Replica(
        role,
        term,
        votedFor,
        log,
        votes,
        entryCount,
        remainingAcks.toString(),
        acceptsReplacement,
        copy);
  }

  Replica withCopy(Copy newCopy) {
    return new Replica(
        role,
        term,
        votedFor,
        log,
        votes,
        committed,
        acks,
        acceptsReplacement,
        Optional.of(newCopy));
  }

  Replica acceptReplacement() {
    return new Replica(role, term, votedFor, log, votes, committed, acks, true, copy);
  }

  int ackedEntries(int slot) {
    return acks.charAt(slot) - '0';
  }

  int lastTerm() {
    return log.isEmpty() ? 0 : log.charAt(log.length() - 1) - '0';
  }

  /**
   * Returns whether the candidate's log is at least as up to date as this one (Raft paper, section
   * 5.4.1).
   */
  boolean isNotAheadOf(Replica candidate) {
    return candidate.lastTerm() > lastTerm()
        || (candidate.lastTerm() == lastTerm() && candidate.log.length() >= log.length());
  }

  /** Equivalent to the generated method, which is slow until the JIT compiler has optimized it. */
  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof Replica that
            && role == that.role
            && term == that.term
            && votedFor == that.votedFor
            && votes == that.votes
            && committed == that.committed
            && acceptsReplacement == that.acceptsReplacement
            && log.equals(that.log)
            && acks.equals(that.acks)
            && copy.equals(that.copy));
  }

  @Override
  public int hashCode() {
    int packedFields = ((term * 8 + votedFor) * 16 + votes) * 8 + committed;
    int roleHash = (packedFields * 2 + (acceptsReplacement ? 1 : 0)) * 31 + role.name().hashCode();
    int logHash = roleHash * 31 + log.hashCode();
    return (logHash * 31 + acks.hashCode()) * 31 + (copy.isEmpty() ? 0 : copy.get().hashCode());
  }
}
