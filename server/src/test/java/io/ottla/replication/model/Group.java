package io.ottla.replication.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One state of the model: a group of three replicas, and the history needed to check Raft's safety
 * properties. Immutable.
 *
 * <p>A <em>slot</em> is one of the three memberships of the group. A <em>process</em> is an index
 * into {@code replicas}, and equals its slot except for a replaced node.
 *
 * @param replicas the replicas by slot, followed by the replaced node, if any, which keeps running
 * @param replacedSlot the slot of the replaced node, or -1 if there is none
 * @param termsWithLeader one digit per term, starting at term 1: 1 if a leader was elected,
 *     otherwise 0
 * @param ackedLog the entries that were committed and therefore acked to clients
 * @param lastCommitTerm the highest term in which a leader has committed an entry
 * @param lostDisks the number of disks lost so far
 * @param violation a description of the safety violation, or an empty string if there is none
 */
record Group(
    List<Replica> replicas,
    int replacedSlot,
    String termsWithLeader,
    String ackedLog,
    int lastCommitTerm,
    int lostDisks,
    String violation) {
  static final int SLOTS = 3;

  Group {
    replicas = List.copyOf(replicas);
  }

  static Group initial(int maxTerm) {
    return new Group(
        List.of(Replica.INITIAL, Replica.INITIAL, Replica.INITIAL),
        -1,
        "0".repeat(maxTerm),
        "",
        0,
        0,
        "");
  }

  Replica replica(int process) {
    return replicas.get(process);
  }

  int slotOf(int process) {
    return process == SLOTS ? replacedSlot : process;
  }

  /**
   * Returns whether two processes accept each other's messages. A replaced node and its replacement
   * have the same slot, and every other node communicates with exactly one of them.
   */
  boolean canCommunicate(int process, int other) {
    return slotOf(process) != slotOf(other) && accepts(process, other) && accepts(other, process);
  }

  private boolean accepts(int process, int other) {
    boolean isReplacedSlot = replacedSlot >= 0 && slotOf(other) == replacedSlot;
    return !isReplacedSlot || replica(process).acceptsReplacement() == (other != SLOTS);
  }

  Group withReplica(int process, Replica newReplica) {
    List<Replica> newReplicas = new ArrayList<>(replicas);
    newReplicas.set(process, newReplica);
    return new Group(
        newReplicas, replacedSlot, termsWithLeader, ackedLog, lastCommitTerm, lostDisks, violation);
  }

  /**
   * Returns an equal state whose replicas are canonical instances from the pool, to save memory.
   */
  Group intern(Map<Replica, Replica> pool) {
    List<Replica> newReplicas = new ArrayList<>(replicas);
    newReplicas.replaceAll(replica -> pool.computeIfAbsent(replica, key -> key));
    return new Group(
        newReplicas, replacedSlot, termsWithLeader, ackedLog, lastCommitTerm, lostDisks, violation);
  }

  Group withDataLoss(int process, Replica remainingState) {
    Group updated = withReplica(process, remainingState);
    return new Group(
        updated.replicas,
        replacedSlot,
        termsWithLeader,
        ackedLog,
        lastCommitTerm,
        lostDisks + 1,
        violation);
  }

  /** Assigns a slot to a new node. The replaced node keeps running as the last process. */
  Group withReplacement(int slot, Replica replacement) {
    List<Replica> newReplicas = new ArrayList<>(replicas);
    newReplicas.set(slot, replacement);
    newReplicas.add(replica(slot));
    return new Group(
        newReplicas, slot, termsWithLeader, ackedLog, lastCommitTerm, lostDisks + 1, violation);
  }

  /**
   * Records an election. Checks that the term has no other leader (Election Safety) and that the
   * leader has all entries committed in earlier terms (Leader Completeness).
   */
  Group withLeader(int process, Replica leader) {
    int term = leader.term();
    String newViolation = "";
    if (termsWithLeader.charAt(term - 1) != '0') {
      newViolation = "two leaders in term " + term;
    } else if (term > lastCommitTerm && !leader.log().startsWith(ackedLog)) {
      newViolation = "the leader of term " + term + " lacks acked entries";
    }
    String newTermsWithLeader =
        termsWithLeader.substring(0, term - 1) + '1' + termsWithLeader.substring(term);
    return new Group(
        withReplica(process, leader).replicas,
        replacedSlot,
        newTermsWithLeader,
        ackedLog,
        lastCommitTerm,
        lostDisks,
        newViolation);
  }

  /**
   * Records a commit. Checks that it is consistent with earlier commits and that the leaders of
   * later terms have its entries.
   */
  Group withCommit(int process, Replica leader) {
    String entries = leader.log().substring(0, leader.committed());
    boolean extendsAckedLog = entries.length() > ackedLog.length();
    String newViolation = "";
    if (extendsAckedLog ? !entries.startsWith(ackedLog) : !ackedLog.startsWith(entries)) {
      newViolation = "two leaders have committed different entries";
    }
    for (Replica other : replicas) {
      if (other.isLeader() && other.term() > leader.term() && !other.log().startsWith(entries)) {
        newViolation = "the leader of term " + other.term() + " lacks newly committed entries";
      }
    }
    return new Group(
        withReplica(process, leader).replicas,
        replacedSlot,
        termsWithLeader,
        extendsAckedLog ? entries : ackedLog,
        Math.max(lastCommitTerm, leader.term()),
        lostDisks,
        newViolation);
  }

  /** Equivalent to the generated method, which is slow until the JIT compiler has optimized it. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Group that
        && replacedSlot == that.replacedSlot
        && lastCommitTerm == that.lastCommitTerm
        && lostDisks == that.lostDisks
        && replicas.equals(that.replicas)
        && termsWithLeader.equals(that.termsWithLeader)
        && ackedLog.equals(that.ackedLog)
        && violation.equals(that.violation);
  }

  @Override
  public int hashCode() {
    int packedFields = (replacedSlot * 8 + lastCommitTerm) * 8 + lostDisks;
    return ((packedFields * 31 + replicas.hashCode()) * 31 + termsWithLeader.hashCode()) * 31
        + ackedLog.hashCode();
  }

  @Override
  public String toString() {
    return replicas
        + " acked="
        + ackedLog
        + (violation.isEmpty() ? "" : " VIOLATION: " + violation);
  }
}
