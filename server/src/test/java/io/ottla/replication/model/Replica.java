package io.ottla.replication.model;

import java.util.Optional;

/**
 * One replica with its disk and its memory. Immutable.
 *
 * @param term the newest term that the replica knows; forced in {@code raft-meta}
 * @param votedFor the process that got its vote in that term, from 1; 0 for none; forced with it
 * @param log the journal with the checkpoint below it, as one digit per entry: the entry's term
 * @param votes the processes that have granted their vote to this candidate, as a set of bits
 * @param committed the number of entries that this leader knows to be committed
 * @param acks the number of entries that each place has acked to this leader, as one digit per
 *     place; an ack counts whenever the leader commits, so it may be late or lost
 * @param knowsHeir whether the replica speaks with the node that takes a replaced one's place
 * @param copy the copy that a lost replica makes
 */
record Replica(
    Role role,
    int term,
    int votedFor,
    String log,
    int votes,
    int committed,
    String acks,
    boolean knowsHeir,
    Optional<Copy> copy) {
  static final String NO_ACKS = "000";

  enum Role {
    FOLLOWER,
    CANDIDATE,
    LEADER,
    /** Has lost its journal, and knows it. */
    LOST
  }

  /**
   * The rebuild of a lost replica.
   *
   * @param source the process that is asked, from 0
   * @param term the term in which the source led when it was asked
   * @param end the number of entries in the source's journal when it was asked
   * @param isProven whether another member has accepted the source as its leader since
   * @param log the checkpoint; empty before it is copied
   */
  record Copy(int source, int term, int end, boolean isProven, String log) {}

  static final Replica NEW =
      new Replica(Role.FOLLOWER, 0, 0, "", 0, 0, NO_ACKS, false, Optional.empty());

  boolean isLost() {
    return role == Role.LOST;
  }

  boolean leads() {
    return role == Role.LEADER;
  }

  /** Returns the replica with other files, and without anything in its memory. */
  Replica as(Role newRole, int newTerm, int newVote, String newLog) {
    return new Replica(
        newRole, newTerm, newVote, newLog, 0, 0, NO_ACKS, knowsHeir, Optional.empty());
  }

  /** Returns the replica as a follower in a term that it may not have known. */
  Replica follows(int newTerm) {
    return as(Role.FOLLOWER, newTerm, newTerm == term ? votedFor : 0, log);
  }

  /** Returns the candidate with only its own vote. */
  Replica stands(int own) {
    return as(Role.CANDIDATE, term + 1, own + 1, log).grantedBy(own);
  }

  Replica votesFor(Replica candidate, int process) {
    return as(Role.FOLLOWER, candidate.term, process + 1, log);
  }

  Replica grantedBy(int voter) {
    return new Replica(
        role, term, votedFor, log, votes | 1 << voter, committed, acks, knowsHeir, copy);
  }

  Replica elected() {
    return as(Role.LEADER, term, votedFor, log + term);
  }

  Replica with(String newLog) {
    return new Replica(role, term, votedFor, newLog, votes, committed, acks, knowsHeir, copy);
  }

  Replica withAck(int place, int entries) {
    String changed = acks.substring(0, place) + entries + acks.substring(place + 1);
    return new Replica(role, term, votedFor, log, votes, committed, changed, knowsHeir, copy);
  }

  /** Returns the leader after a commit. Acks of what is committed make no difference any more. */
  Replica commits(int entries) {
    StringBuilder left = new StringBuilder();
    for (int place = 0; place < acks.length(); place++) {
      left.append(ack(place) > entries ? acks.charAt(place) : '0');
    }
    return new Replica(role, term, votedFor, log, votes, entries, left.toString(), knowsHeir, copy);
  }

  Replica with(Copy newCopy) {
    return new Replica(
        role, term, votedFor, log, votes, committed, acks, knowsHeir, Optional.of(newCopy));
  }

  Replica knowingHeir() {
    return new Replica(role, term, votedFor, log, votes, committed, acks, true, copy);
  }

  int ack(int place) {
    return acks.charAt(place) - '0';
  }

  int lastTerm() {
    return log.isEmpty() ? 0 : log.charAt(log.length() - 1) - '0';
  }

  /** Returns whether a candidate has no less than this replica, as Raft compares them. */
  boolean isNoFurtherThan(Replica candidate) {
    return candidate.lastTerm() > lastTerm()
        || (candidate.lastTerm() == lastTerm() && candidate.log.length() >= log.length());
  }

  /** Does the same as the generated method, which is slow before Java has compiled it well. */
  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof Replica that
            && role == that.role
            && term == that.term
            && votedFor == that.votedFor
            && votes == that.votes
            && committed == that.committed
            && knowsHeir == that.knowsHeir
            && log.equals(that.log)
            && acks.equals(that.acks)
            && copy.equals(that.copy));
  }

  @Override
  public int hashCode() {
    int numbers = ((term * 8 + votedFor) * 16 + votes) * 8 + committed;
    int state = (numbers * 2 + (knowsHeir ? 1 : 0)) * 31 + role.name().hashCode();
    int rest = state * 31 + log.hashCode();
    return (rest * 31 + acks.hashCode()) * 31 + (copy.isEmpty() ? 0 : copy.get().hashCode());
  }
}
