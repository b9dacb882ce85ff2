package io.ottla.replication.model;

import io.ottla.replication.model.Replica.Copy;
import io.ottla.replication.model.Replica.Role;
import io.ottla.testkit.ModelChecker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A state-transition model of Raft, extended with Ottla's protocol for rebuilding replicas that
 * have lost data. Each transition names the production code that it models. States are immutable.
 *
 * <p>Each step is atomic and is fsynced before its effects become visible, so a crash during a step
 * is equivalent to not taking it. Delayed or lost messages and network partitions correspond to
 * taking a step later or never.
 *
 * <p>Events that only disable transitions need no step of their own. A restarted process loses its
 * leadership, but any leader in the model may also act as a follower. A replica that receives a
 * higher term rejects lower ones, but any replica in the model may also ignore them.
 */
final class RecoveryModel implements ModelChecker.Model<Group> {
  private final Set<SafetyRule> rules;
  private final Bounds bounds;
  private final Map<Replica, Replica> internedReplicas = new HashMap<>();

  /**
   * The bounds of the explored state space.
   *
   * @param maxTerm the highest term
   * @param maxEntries the maximum number of entries in a journal
   * @param maxLostDisks the maximum number of disks lost, one at a time
   * @param loss the kind of data loss
   */
  record Bounds(int maxTerm, int maxEntries, int maxLostDisks, Loss loss) {}

  enum Loss {
    /** All files are lost. See {@code ClusterReconciler} and {@code ReplicaValidator}. */
    DISK,
    /** The journal is lost, but the term and vote in {@code raft-meta} survive. */
    JOURNAL,
    /** The disk is intact, but an operator replaces the node with a new one. */
    REPLACED
  }

  /**
   * A transition and the processes involved, numbered from 1. {@code peer} is 0 for a local step.
   */
  record Step(String name, int actor, int peer, Group after)
      implements ModelChecker.Transition<Group> {
    @Override
    public String toString() {
      return name + " " + actor + (peer == 0 ? "" : " " + peer) + "\n      " + after;
    }
  }

  RecoveryModel(Set<SafetyRule> rules, Bounds bounds) {
    this.rules = Set.copyOf(rules);
    this.bounds = bounds;
  }

  private boolean isEnforced(SafetyRule rule) {
    return rules.contains(rule);
  }

  @Override
  public boolean violatesInvariant(Group state) {
    return !state.violation().isEmpty();
  }

  @Override
  public Group intern(Group state) {
    return state.intern(internedReplicas);
  }

  @Override
  public Group initialState() {
    return Group.initial(bounds.maxTerm());
  }

  @Override
  public List<Step> transitions(Group state) {
    List<Step> steps = new ArrayList<>();
    for (int process = 0; process < state.replicas().size(); process++) {
      startElection(state, process, steps);
      becomeLeader(state, process, steps);
      propose(state, process, steps);
      commit(state, process, steps);
      loseData(state, process, steps);
      finishRebuild(state, process, steps);
      for (int other = 0; other < state.replicas().size(); other++) {
        if (state.canCommunicate(process, other)) {
          grantVote(state, process, other, steps);
          appendEntries(state, process, other, steps);
          requestCopy(state, process, other, steps);
          confirmLeadership(state, process, other, steps);
          copyCheckpoint(state, process, other, steps);
          rebuildLagging(state, process, other, steps);
        }
      }
      fenceReplacedNode(state, process, steps);
    }
    return steps;
  }

  private static void addStep(List<Step> steps, String name, int actor, int peer, Group after) {
    steps.add(new Step(name, actor + 1, peer + 1, after));
  }

  private static void addStep(List<Step> steps, String name, int actor, Group after) {
    addStep(steps, name, actor, -1, after);
  }

  /** A replica's election timeout expires and it becomes a candidate. Implemented by Ratis. */
  private void startElection(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    boolean isFirstElection = state.replicas().stream().allMatch(member -> member.term() == 0);
    if (!replica.isLost()
        && replica.term() < bounds.maxTerm()
        && (!isFirstElection || process == 0)) { // by symmetry, process 0 goes first
      addStep(
          steps, "stands", process, state.withReplica(process, replica.becomeCandidate(process)));
    }
  }

  /** A replica fsyncs and grants its vote. See {@code LinkRpc.vote} and {@code DurableVotes}. */
  private void grantVote(Group state, int voterId, int candidateId, List<Step> steps) {
    Replica voter = state.replica(voterId);
    Replica candidate = state.replica(candidateId);
    boolean canVote =
        candidate.term() > voter.term()
            || (candidate.term() == voter.term() && voter.votedFor() == 0);
    if (candidate.role() == Role.CANDIDATE
        && !voter.isLost()
        && canVote
        && voter.isNotAheadOf(candidate)) {
      addStep(
          steps,
          "votes for",
          voterId,
          candidateId,
          state
              .withReplica(voterId, voter.voteFor(candidate, candidateId))
              .withReplica(candidateId, candidate.withVoteFrom(voterId)));
    }
  }

  /** A candidate wins a majority and appends the first entry of its term. Implemented by Ratis. */
  private void becomeLeader(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    if (replica.role() == Role.CANDIDATE
        && Integer.bitCount(replica.votes()) * 2 > Group.SLOTS
        && replica.log().length() < bounds.maxEntries()) {
      addStep(steps, "leads", process, state.withLeader(process, replica.becomeLeader()));
    }
  }

  /** A leader appends a client's entry. See {@code GroupReplica.submit}. */
  private void propose(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    if (replica.isLeader() && replica.log().length() < bounds.maxEntries()) {
      addStep(
          steps,
          "writes",
          process,
          state.withReplica(process, replica.withLog(replica.log() + replica.term())));
    }
  }

  /**
   * A follower fsyncs and acks the leader's entries. See {@code StopAndWaitAppender} and {@code
   * AppendGate}.
   */
  private void appendEntries(Group state, int followerId, int leaderId, List<Step> steps) {
    Replica follower = state.replica(followerId);
    Replica leader = state.replica(leaderId);
    if (!leader.isLeader() || follower.isLost() || follower.term() > leader.term()) {
      return;
    }
    for (int end = 1; end <= leader.log().length(); end++) {
      String sentEntries = leader.log().substring(0, end);
      Replica next = follower.becomeFollower(leader.term());
      if (!next.log().startsWith(sentEntries)) {
        next = next.withLog(sentEntries);
      }
      int slot = state.slotOf(followerId);
      int matchedEntries =
          end > leader.committed()
              ? Math.max(end, leader.ackedEntries(slot))
              : leader.ackedEntries(slot);
      addStep(
          steps,
          "appends from",
          followerId,
          leaderId,
          state
              .withReplica(followerId, next)
              .withReplica(leaderId, leader.withAck(slot, matchedEntries)));
    }
  }

  /**
   * A leader commits entries acked by a majority and responds to the client. Implemented by Ratis
   * and {@code GroupReplica}.
   */
  private void commit(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    if (!replica.isLeader()) {
      return;
    }
    for (int end = replica.committed() + 1; end <= replica.log().length(); end++) {
      int ackCount = 1;
      for (int slot = 0; slot < Group.SLOTS; slot++) {
        ackCount += slot != state.slotOf(process) && replica.ackedEntries(slot) >= end ? 1 : 0;
      }
      if (replica.log().charAt(end - 1) - '0' == replica.term() && ackCount * 2 > Group.SLOTS) {
        addStep(steps, "commits", process, state.withCommit(process, replica.commit(end)));
      }
    }
  }

  /**
   * A node loses files or is replaced. At most one of the three replicas lacks its data at a time.
   */
  private void loseData(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    if (process == Group.SLOTS
        || state.lostDisks() == bounds.maxLostDisks()
        || replica.term() == 0
        || state.replicas().stream().anyMatch(Replica::isLost)) {
      return;
    }
    switch (bounds.loss()) {
      case DISK ->
          addStep(
              steps,
              "loses its disk",
              process,
              state.withDataLoss(process, withoutJournal(replica, 0, 0)));
      case JOURNAL -> {
        Replica remainingState = withoutJournal(replica, replica.term(), replica.votedFor());
        addStep(steps, "loses its journal", process, state.withDataLoss(process, remainingState));
      }
      case REPLACED -> {
        if (state.replacedSlot() < 0) {
          addStep(
              steps,
              "is replaced",
              process,
              state.withReplacement(process, withoutJournal(replica, 0, 0)));
        }
      }
    }
  }

  private Replica withoutJournal(Replica replica, int term, int votedFor) {
    Role role = isEnforced(SafetyRule.LOST_REPLICA_DOES_NOT_VOTE) ? Role.LOST : Role.FOLLOWER;
    return replica.reset(role, term, votedFor, "");
  }

  /**
   * Adds the step in which a node durably records a replacement and closes its connections to the
   * replaced node. Models {@code Membership.updateMembers} and {@code NodeLinks}.
   */
  private void fenceReplacedNode(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    if (state.replacedSlot() >= 0
        && state.slotOf(process) != state.replacedSlot()
        && !replica.acceptsReplacement()) {
      Replica next = replica.withAck(state.replacedSlot(), 0).acceptReplacement();
      addStep(steps, "fences the replaced node", process, state.withReplica(process, next));
    }
  }

  /**
   * Returns whether the replica is lost and may look for a rebuild source. See {@code
   * DeploymentBootstrap}.
   */
  private boolean mayRecover(Group state, int process) {
    boolean isReplacement = process == state.replacedSlot();
    boolean isOldNodeFenced = true;
    for (int other = 0; other < Group.SLOTS; other++) {
      isOldNodeFenced &= other == process || state.replica(other).acceptsReplacement();
    }
    return state.replica(process).isLost()
        && (!isReplacement || isOldNodeFenced || !isEnforced(SafetyRule.REPLACED_NODE_IS_FENCED));
  }

  /**
   * A lost replica requests a copy from a leader. The leader closes its connections to the replica
   * and records the end of its own journal. See {@code ReplicaRebuilds.findSource} and {@code
   * RaftInbox.fenceLateAcks}.
   */
  private void requestCopy(Group state, int lostId, int sourceId, List<Step> steps) {
    Replica source = state.replica(sourceId);
    if (!mayRecover(state, lostId) || source.isLost()) {
      return;
    }
    if (source.isLeader() || !isEnforced(SafetyRule.SOURCE_IS_LEADER)) {
      int end = isEnforced(SafetyRule.COPY_COVERS_SOURCE_JOURNAL) ? source.log().length() : 0;
      boolean isConfirmed =
          !isEnforced(SafetyRule.LEADERSHIP_IS_CONFIRMED)
              || !isEnforced(SafetyRule.SOURCE_IS_LEADER);
      Copy copy = new Copy(sourceId, source.term(), end, isConfirmed, "");
      Group afterRequest = state.withReplica(lostId, state.replica(lostId).withCopy(copy));
      addStep(steps, "asks", lostId, sourceId, afterRequest);
      if (isEnforced(SafetyRule.LINKS_ARE_CLOSED)) {
        Replica disconnectedSource = source.withAck(state.slotOf(lostId), 0);
        addStep(
            steps,
            "requests a copy, dropping in-flight acks,",
            lostId,
            sourceId,
            afterRequest.withReplica(sourceId, disconnectedSource));
      }
    }
  }

  private static Optional<Copy> pendingCopy(Group state, int lostId, int sourceId) {
    Replica source = state.replica(sourceId);
    return state
        .replica(lostId)
        .copy()
        .filter(copy -> copy.source() == sourceId && copy.log().isEmpty())
        .filter(copy -> source.term() == copy.term());
  }

  /** Another member confirms the source's leadership. See {@code LeadershipConfirmation}. */
  private void confirmLeadership(Group state, int followerId, int sourceId, List<Step> steps) {
    Replica follower = state.replica(followerId);
    Replica source = state.replica(sourceId);
    if (!source.isLeader() || follower.isLost() || follower.term() > source.term()) {
      return;
    }
    for (int lostId = 0; lostId < Group.SLOTS; lostId++) {
      Replica lostReplica = state.replica(lostId);
      Optional<Copy> copy =
          pendingCopy(state, lostId, sourceId).filter(pending -> !pending.isConfirmed());
      if (copy.isPresent()) {
        Copy confirmedCopy =
            new Copy(sourceId, copy.get().term(), copy.get().end(), true, copy.get().log());
        addStep(
            steps,
            "accepts",
            followerId,
            sourceId,
            state
                .withReplica(followerId, follower.becomeFollower(source.term()))
                .withReplica(lostId, lostReplica.withCopy(confirmedCopy)));
      }
    }
  }

  /**
   * The source takes a checkpoint, and the lost replica copies it. See {@code
   * LocalLink.openSource}.
   */
  private void copyCheckpoint(Group state, int lostId, int sourceId, List<Step> steps) {
    Replica source = state.replica(sourceId);
    Optional<Copy> copy = pendingCopy(state, lostId, sourceId).filter(Copy::isConfirmed);
    if (copy.isEmpty() || (!source.isLeader() && isEnforced(SafetyRule.SOURCE_IS_LEADER))) {
      return;
    }
    String applied =
        source.isLeader()
            ? source.log().substring(0, source.committed())
            : committedPrefix(state, source);
    if (!applied.isEmpty() && applied.length() >= copy.get().end()) {
      Copy completedCopy = new Copy(sourceId, copy.get().term(), copy.get().end(), true, applied);
      addStep(
          steps,
          "copies",
          lostId,
          sourceId,
          state.withReplica(lostId, state.replica(lostId).withCopy(completedCopy)));
    }
  }

  private static String committedPrefix(Group state, Replica replica) {
    int end = Math.min(replica.log().length(), state.ackedLog().length());
    while (!replica.log().startsWith(state.ackedLog().substring(0, end))) {
      end--;
    }
    return state.ackedLog().substring(0, end);
  }

  /**
   * The replica installs the copy and rejoins the group. If its persisted vote was lost, it votes
   * for itself in the highest term of the other members. See {@code
   * ReplicaRebuilds.RebuildTask.tryRebuildFrom}.
   */
  private void finishRebuild(Group state, int process, List<Step> steps) {
    Replica replica = state.replica(process);
    Optional<Copy> copy = replica.copy().filter(pending -> !pending.log().isEmpty());
    if (copy.isEmpty()) {
      return;
    }
    int term = replica.term();
    int vote = replica.votedFor();
    if (term == 0) {
      for (int other = 0; other < Group.SLOTS; other++) {
        boolean isQueried =
            isEnforced(SafetyRule.ALL_PEERS_REPORT_TERM) || other == copy.get().source();
        if (other != process && isQueried) {
          term = Math.max(term, state.replica(other).term());
        }
      }
      vote = isEnforced(SafetyRule.VOTES_FOR_ITSELF) ? process + 1 : 0;
    }
    Replica rebuilt = replica.reset(Role.FOLLOWER, term, vote, copy.get().log());
    addStep(steps, "rejoins", process, state.withReplica(process, rebuilt));
  }

  /**
   * An intact but lagging replica installs a checkpoint from any member. See {@code
   * ReplicaRebuilds.startForLag} and {@code ReplicaSource.Requirement}.
   */
  private void rebuildLagging(Group state, int process, int sourceId, List<Step> steps) {
    Replica replica = state.replica(process);
    Replica source = state.replica(sourceId);
    if (replica.isLost() || source.isLost()) {
      return;
    }
    String committed = committedPrefix(state, source);
    for (int end = 1; end <= committed.length(); end++) {
      String checkpoint = committed.substring(0, end);
      boolean coversJournal =
          end >= replica.log().length() || checkpoint.charAt(end - 1) - '0' > replica.lastTerm();
      if (coversJournal || !isEnforced(SafetyRule.COPY_COVERS_LOCAL_JOURNAL)) {
        addStep(
            steps,
            "is rebuilt from",
            process,
            sourceId,
            state.withReplica(process, replica.becomeFollower(replica.term()).withLog(checkpoint)));
      }
    }
  }
}
