package io.ottla.replication.model;

import io.ottla.replication.model.Replica.Copy;
import io.ottla.replication.model.Replica.Role;
import io.ottla.testkit.Explorer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * All steps that a group can take: Raft with the rebuild of lost replicas, as the product does it.
 * Immutable.
 *
 * <p>Each step is forced before anybody sees it. If a process ends before that, the step was never
 * taken. A message that is late, lost or cut off makes a step come later or never.
 *
 * <p>Some things have no step of their own, since they only take abilities away. A process that
 * ends and starts again forgets that it led; any leader here may also act like a follower. A
 * replica that hears a newer term refuses older ones; any replica here may also ignore older ones.
 */
final class RecoveryModel implements Explorer.Model<Group> {
  private final Set<Condition> conditions;
  private final Bounds bounds;
  private final Map<Replica, Replica> seenReplicas = new HashMap<>();

  /**
   * The bounds of what is explored.
   *
   * @param terms the newest term
   * @param entries the longest journal
   * @param lostDisks the number of disks that may be lost, one after the other
   * @param loss the way in which they are lost
   */
  record Bounds(int terms, int entries, int lostDisks, Loss loss) {}

  enum Loss {
    /** Everything is gone: {@code ClusterReconciler}, or {@code ReplicaValidator}. */
    DISK,
    /** Only {@code raft-meta} is left of the journal's directory. */
    JOURNAL,
    /** The disk is whole, but an operator gives the node's place to a new one. */
    REPLACED
  }

  /** One step, with the processes that take it, from 1. */
  record Step(String name, int by, int with, Group after) implements Explorer.Transition<Group> {
    @Override
    public String toString() {
      return name + " " + by + (with == 0 ? "" : " " + with) + "\n      " + after;
    }
  }

  RecoveryModel(Set<Condition> conditions, Bounds bounds) {
    this.conditions = Set.copyOf(conditions);
    this.bounds = bounds;
  }

  private boolean holds(Condition condition) {
    return conditions.contains(condition);
  }

  @Override
  public boolean isBroken(Group state) {
    return !state.broken().isEmpty();
  }

  @Override
  public Group shared(Group state) {
    return state.with(seenReplicas);
  }

  @Override
  public Group start() {
    return Group.fresh(bounds.terms());
  }

  @Override
  public List<Step> steps(Group now) {
    List<Step> steps = new ArrayList<>();
    for (int one = 0; one < now.replicas().size(); one++) {
      stand(now, one, steps);
      lead(now, one, steps);
      write(now, one, steps);
      commit(now, one, steps);
      lose(now, one, steps);
      host(now, one, steps);
      for (int other = 0; other < now.replicas().size(); other++) {
        if (now.speak(one, other)) {
          vote(now, one, other, steps);
          append(now, one, other, steps);
          ask(now, one, other, steps);
          prove(now, one, other, steps);
          copy(now, one, other, steps);
          copyLagging(now, one, other, steps);
        }
      }
      learnOfHeir(now, one, steps);
    }
    return steps;
  }

  private static void add(List<Step> steps, String name, int by, int with, Group after) {
    steps.add(new Step(name, by + 1, with + 1, after));
  }

  private static void add(List<Step> steps, String name, int by, Group after) {
    add(steps, name, by, -1, after);
  }

  /** A replica hears from no leader, and stands for election: Ratis. */
  private void stand(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    boolean isFirst = now.replicas().stream().allMatch(each -> each.term() == 0);
    if (!replica.isLost()
        && replica.term() < bounds.terms()
        && (!isFirst || one == 0)) { // which one is the first makes no difference
      add(steps, "stands", one, now.with(one, replica.stands(one)));
    }
  }

  /** A replica forces its vote and grants it: {@code LinkRpc.vote}, {@code DurableVotes}. */
  private void vote(Group now, int voterId, int candidateId, List<Step> steps) {
    Replica voter = now.replica(voterId);
    Replica candidate = now.replica(candidateId);
    boolean isFree =
        candidate.term() > voter.term()
            || (candidate.term() == voter.term() && voter.votedFor() == 0);
    if (candidate.role() == Role.CANDIDATE
        && !voter.isLost()
        && isFree
        && voter.isNoFurtherThan(candidate)) {
      add(
          steps,
          "votes for",
          voterId,
          candidateId,
          now.with(voterId, voter.votesFor(candidate, candidateId))
              .with(candidateId, candidate.grantedBy(voterId)));
    }
  }

  /** A candidate gets the votes of a majority, and appends its first entry: Ratis. */
  private void lead(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    if (replica.role() == Role.CANDIDATE
        && Integer.bitCount(replica.votes()) * 2 > Group.PLACES
        && replica.log().length() < bounds.entries()) {
      add(steps, "leads", one, now.withLeader(one, replica.elected()));
    }
  }

  /** A leader appends a client's entry: {@code GroupReplica.submit}. */
  private void write(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    if (replica.leads() && replica.log().length() < bounds.entries()) {
      add(steps, "writes", one, now.with(one, replica.with(replica.log() + replica.term())));
    }
  }

  /**
   * A follower forces the leader's entries and acks them: {@code StopAndWaitAppender}, {@code
   * AppendGate}.
   */
  private void append(Group now, int followerId, int leaderId, List<Step> steps) {
    Replica follower = now.replica(followerId);
    Replica leader = now.replica(leaderId);
    if (!leader.leads() || follower.isLost() || follower.term() > leader.term()) {
      return;
    }
    for (int end = 1; end <= leader.log().length(); end++) {
      String sent = leader.log().substring(0, end);
      Replica next = follower.follows(leader.term());
      if (!next.log().startsWith(sent)) {
        next = next.with(sent);
      }
      int place = now.place(followerId);
      int counts = end > leader.committed() ? Math.max(end, leader.ack(place)) : leader.ack(place);
      add(
          steps,
          "appends from",
          followerId,
          leaderId,
          now.with(followerId, next).with(leaderId, leader.withAck(place, counts)));
    }
  }

  /** A leader counts acks, commits, and answers the client: Ratis, {@code GroupReplica}. */
  private void commit(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    if (!replica.leads()) {
      return;
    }
    for (int end = replica.committed() + 1; end <= replica.log().length(); end++) {
      int count = 1;
      for (int place = 0; place < Group.PLACES; place++) {
        count += place != now.place(one) && replica.ack(place) >= end ? 1 : 0;
      }
      if (replica.log().charAt(end - 1) - '0' == replica.term() && count * 2 > Group.PLACES) {
        add(steps, "commits", one, now.withCommit(one, replica.commits(end)));
      }
    }
  }

  /** A node loses files, or its place. No more than one of three lacks its data at a time. */
  private void lose(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    if (one == Group.PLACES
        || now.lostDisks() == bounds.lostDisks()
        || replica.term() == 0
        || now.replicas().stream().anyMatch(Replica::isLost)) {
      return;
    }
    switch (bounds.loss()) {
      case DISK -> add(steps, "loses its disk", one, now.withLost(one, emptied(replica, 0, 0)));
      case JOURNAL -> {
        Replica rest = emptied(replica, replica.term(), replica.votedFor());
        add(steps, "loses its journal", one, now.withLost(one, rest));
      }
      case REPLACED -> {
        if (now.replaced() < 0) {
          add(steps, "is replaced", one, now.withReplaced(one, emptied(replica, 0, 0)));
        }
      }
    }
  }

  private Replica emptied(Replica replica, int term, int votedFor) {
    Role role = holds(Condition.LOST_DOES_NOT_VOTE) ? Role.LOST : Role.FOLLOWER;
    return replica.as(role, term, votedFor, "");
  }

  /**
   * A node learns who has the place of the replaced one, forces that, and closes its links to the
   * former: {@code Membership.renewMembers}, {@code NodeLinks}.
   */
  private void learnOfHeir(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    if (now.replaced() >= 0 && now.place(one) != now.replaced() && !replica.knowsHeir()) {
      Replica next = replica.withAck(now.replaced(), 0).knowingHeir();
      add(steps, "learns of the heir", one, now.with(one, next));
    }
  }

  /** Returns whether a lost replica may look for a source: {@code DeploymentBootstrap}. */
  private boolean mayRecover(Group now, int one) {
    boolean isHeir = one == now.replaced();
    boolean isKnown = true;
    for (int other = 0; other < Group.PLACES; other++) {
      isKnown &= other == one || now.replica(other).knowsHeir();
    }
    return now.replica(one).isLost() && (!isHeir || isKnown || !holds(Condition.FORMER_IS_REFUSED));
  }

  /**
   * A lost replica asks a leader for a copy. The leader closes its links to it, and notes the end
   * of its journal: {@code ReplicaRebuilds.findSource}, {@code RaftInbox.endAfterLateReplies}.
   */
  private void ask(Group now, int lostId, int sourceId, List<Step> steps) {
    Replica source = now.replica(sourceId);
    if (!mayRecover(now, lostId) || source.isLost()) {
      return;
    }
    if (source.leads() || !holds(Condition.SOURCE_LEADS)) {
      int end = holds(Condition.COPY_HAS_THE_JOURNAL) ? source.log().length() : 0;
      boolean isProven = !holds(Condition.LEAD_IS_PROVEN) || !holds(Condition.SOURCE_LEADS);
      Copy copy = new Copy(sourceId, source.term(), end, isProven, "");
      Group asked = now.with(lostId, now.replica(lostId).with(copy));
      add(steps, "asks", lostId, sourceId, asked);
      if (holds(Condition.LINKS_ARE_CLOSED)) {
        Replica closed = source.withAck(now.place(lostId), 0);
        add(steps, "asks, before its acks came,", lostId, sourceId, asked.with(sourceId, closed));
      }
    }
  }

  private static Optional<Copy> copyFrom(Group now, int lostId, int sourceId) {
    Replica source = now.replica(sourceId);
    return now.replica(lostId)
        .copy()
        .filter(copy -> copy.source() == sourceId && copy.log().isEmpty())
        .filter(copy -> source.term() == copy.term());
  }

  /** Another member accepts the source as its leader: {@code LeadershipConfirmation}. */
  private void prove(Group now, int witnessId, int sourceId, List<Step> steps) {
    Replica witness = now.replica(witnessId);
    Replica source = now.replica(sourceId);
    if (!source.leads() || witness.isLost() || witness.term() > source.term()) {
      return;
    }
    for (int lostId = 0; lostId < Group.PLACES; lostId++) {
      Replica lost = now.replica(lostId);
      Optional<Copy> copy = copyFrom(now, lostId, sourceId).filter(each -> !each.isProven());
      if (copy.isPresent()) {
        Copy proven =
            new Copy(sourceId, copy.get().term(), copy.get().end(), true, copy.get().log());
        add(
            steps,
            "accepts",
            witnessId,
            sourceId,
            now.with(witnessId, witness.follows(source.term())).with(lostId, lost.with(proven)));
      }
    }
  }

  /** The source takes a checkpoint, which is copied: {@code LocalLink.source}. */
  private void copy(Group now, int lostId, int sourceId, List<Step> steps) {
    Replica source = now.replica(sourceId);
    Optional<Copy> copy = copyFrom(now, lostId, sourceId).filter(Copy::isProven);
    if (copy.isEmpty() || (!source.leads() && holds(Condition.SOURCE_LEADS))) {
      return;
    }
    String applied =
        source.leads() ? source.log().substring(0, source.committed()) : committedOf(now, source);
    if (!applied.isEmpty() && applied.length() >= copy.get().end()) {
      Copy done = new Copy(sourceId, copy.get().term(), copy.get().end(), true, applied);
      add(steps, "copies", lostId, sourceId, now.with(lostId, now.replica(lostId).with(done)));
    }
  }

  private static String committedOf(Group now, Replica replica) {
    int end = Math.min(replica.log().length(), now.acked().length());
    while (!replica.log().startsWith(now.acked().substring(0, end))) {
      end--;
    }
    return now.acked().substring(0, end);
  }

  /**
   * The copy takes its place, and the replica takes part again. If its vote is lost, it votes for
   * itself in the newest term that the others know: {@code ReplicaRebuilds.RunningRebuild.tryWith}.
   */
  private void host(Group now, int one, List<Step> steps) {
    Replica replica = now.replica(one);
    Optional<Copy> copy = replica.copy().filter(each -> !each.log().isEmpty());
    if (copy.isEmpty()) {
      return;
    }
    int term = replica.term();
    int vote = replica.votedFor();
    if (term == 0) {
      for (int other = 0; other < Group.PLACES; other++) {
        boolean isAsked = holds(Condition.ALL_TELL_THEIR_TERM) || other == copy.get().source();
        if (other != one && isAsked) {
          term = Math.max(term, now.replica(other).term());
        }
      }
      vote = holds(Condition.VOTES_FOR_ITSELF) ? one + 1 : 0;
    }
    Replica whole = replica.as(Role.FOLLOWER, term, vote, copy.get().log());
    add(steps, "takes part again", one, now.with(one, whole));
  }

  /**
   * A replica that only lags takes the checkpoint of any member: {@code
   * ReplicaRebuilds.startLagging}, {@code ReplicaSource.Needed}.
   */
  private void copyLagging(Group now, int one, int sourceId, List<Step> steps) {
    Replica replica = now.replica(one);
    Replica source = now.replica(sourceId);
    if (replica.isLost() || source.isLost()) {
      return;
    }
    String committed = committedOf(now, source);
    for (int end = 1; end <= committed.length(); end++) {
      String checkpoint = committed.substring(0, end);
      boolean isMet =
          end >= replica.log().length() || checkpoint.charAt(end - 1) - '0' > replica.lastTerm();
      if (isMet || !holds(Condition.COPY_IS_JUDGED)) {
        add(
            steps,
            "is rebuilt from",
            one,
            sourceId,
            now.with(one, replica.follows(replica.term()).with(checkpoint)));
      }
    }
  }
}
