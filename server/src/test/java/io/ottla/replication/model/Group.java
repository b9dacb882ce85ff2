package io.ottla.replication.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A group of three replicas at one moment, and what was promised until then. Immutable.
 *
 * @param replicas the replicas by place. Behind them is the node that was replaced, if there is
 *     one; it still runs
 * @param replaced the place of the node that was replaced; -1 if there is none
 * @param leaders the process that was elected in each term, from 1, as one digit per term; 0 for
 *     none
 * @param acked the entries that were committed, and so acked to clients
 * @param ackedIn the newest term in which a leader has committed
 * @param lostDisks the number of disks that were lost
 * @param broken what is wrong; empty if nothing is
 */
record Group(
    List<Replica> replicas,
    int replaced,
    String leaders,
    String acked,
    int ackedIn,
    int lostDisks,
    String broken) {
  static final int PLACES = 3;

  Group {
    replicas = List.copyOf(replicas);
  }

  static Group fresh(int terms) {
    return new Group(
        List.of(Replica.NEW, Replica.NEW, Replica.NEW), -1, "0".repeat(terms), "", 0, 0, "");
  }

  Replica replica(int process) {
    return replicas.get(process);
  }

  int place(int process) {
    return process == PLACES ? replaced : process;
  }

  /**
   * Returns whether two processes take messages from each other. The replaced node and its heir
   * have the same place, and each other node speaks with one of them.
   */
  boolean speak(int one, int other) {
    return place(one) != place(other) && accepts(one, other) && accepts(other, one);
  }

  private boolean accepts(int process, int other) {
    boolean isInQuestion = replaced >= 0 && place(other) == replaced;
    return !isInQuestion || replica(process).knowsHeir() == (other != PLACES);
  }

  Group with(int process, Replica changed) {
    List<Replica> all = new ArrayList<>(replicas);
    all.set(process, changed);
    return new Group(all, replaced, leaders, acked, ackedIn, lostDisks, broken);
  }

  /** Returns the same group with replicas that are shared by all groups, which saves memory. */
  Group with(Map<Replica, Replica> shared) {
    List<Replica> all = new ArrayList<>(replicas);
    all.replaceAll(each -> shared.computeIfAbsent(each, same -> same));
    return new Group(all, replaced, leaders, acked, ackedIn, lostDisks, broken);
  }

  Group withLost(int process, Replica rest) {
    Group now = with(process, rest);
    return new Group(now.replicas, replaced, leaders, acked, ackedIn, lostDisks + 1, broken);
  }

  /** Gives a place to a new node. The former one goes on as the last process. */
  Group withReplaced(int place, Replica heir) {
    List<Replica> all = new ArrayList<>(replicas);
    all.set(place, heir);
    all.add(replica(place));
    return new Group(all, place, leaders, acked, ackedIn, lostDisks + 1, broken);
  }

  /** Notes an election. One leader per term; and it has all that was committed in older terms. */
  Group withLeader(int process, Replica leader) {
    int term = leader.term();
    String wrong = "";
    if (leaders.charAt(term - 1) != '0') {
      wrong = "two leaders in term " + term;
    } else if (term > ackedIn && !leader.log().startsWith(acked)) {
      wrong = "the leader of term " + term + " lacks acked entries";
    }
    String more = leaders.substring(0, term - 1) + '1' + leaders.substring(term);
    return new Group(
        with(process, leader).replicas, replaced, more, acked, ackedIn, lostDisks, wrong);
  }

  /** Notes a commit. It contradicts none before, and later leaders have its entries. */
  Group withCommit(int process, Replica leader) {
    String entries = leader.log().substring(0, leader.committed());
    boolean isMore = entries.length() > acked.length();
    String wrong = "";
    if (isMore ? !entries.startsWith(acked) : !acked.startsWith(entries)) {
      wrong = "two leaders have committed different entries";
    }
    for (Replica other : replicas) {
      if (other.leads() && other.term() > leader.term() && !other.log().startsWith(entries)) {
        wrong = "the leader of term " + other.term() + " lacks entries that are committed now";
      }
    }
    return new Group(
        with(process, leader).replicas,
        replaced,
        leaders,
        isMore ? entries : acked,
        Math.max(ackedIn, leader.term()),
        lostDisks,
        wrong);
  }

  /** Does the same as the generated method, which is slow before Java has compiled it well. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Group that
        && replaced == that.replaced
        && ackedIn == that.ackedIn
        && lostDisks == that.lostDisks
        && replicas.equals(that.replicas)
        && leaders.equals(that.leaders)
        && acked.equals(that.acked)
        && broken.equals(that.broken);
  }

  @Override
  public int hashCode() {
    int numbers = (replaced * 8 + ackedIn) * 8 + lostDisks;
    return ((numbers * 31 + replicas.hashCode()) * 31 + leaders.hashCode()) * 31 + acked.hashCode();
  }

  @Override
  public String toString() {
    return replicas + " acked=" + acked + (broken.isEmpty() ? "" : " BROKEN: " + broken);
  }
}
