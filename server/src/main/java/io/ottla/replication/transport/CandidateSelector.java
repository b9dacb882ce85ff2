package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.replica.GroupReplica;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Decides which member of a group starts an election, by inspecting the members in this process.
 * Thread-safe; no method blocks.
 *
 * <p>Raft detects a failed leader and separates candidates by timeouts. These expire without a
 * failure if the process is paused or gets little CPU time. On a single node, a follower therefore
 * becomes a candidate only if the group has no healthy leader, and only the best candidate does.
 * That is normally the preferred broker, so no leadership transfer follows the first election.
 *
 * <p>The selector only postpones elections, so it cannot compromise Raft's safety. If the best
 * candidate does not win within {@link #MAX_DEFERRED_TIMEOUTS}, all members may become candidates.
 *
 * <p>The best candidate is the member with the latest durable entry, or the preferred broker if
 * that is level with it. An election waits for brokers that are starting. A pause counts as one
 * timeout.
 */
final class CandidateSelector {
  /** The number of election timeouts for which the members of a group defer to one candidate. */
  static final int MAX_DEFERRED_TIMEOUTS = 20;

  private final ClusterNetwork network;

  /** By group number. Guarded by the monitor. */
  private final Map<Integer, Deferral> deferrals = new HashMap<>();

  /**
   * How long a group has waited for its next leader. Timeouts are counted instead of elapsed time,
   * so that a pause counts only once.
   *
   * @param lastLeaderTerm the term of the group's last entry, which every new leader changes
   */
  private record Deferral(long lastLeaderTerm, int timeoutCount, long countedNanos) {}

  CandidateSelector(ClusterNetwork network) {
    this.network = network;
  }

  /**
   * Returns whether a follower whose election timeout has expired may become a candidate.
   *
   * @param timeout the configured minimum election timeout
   */
  boolean mayStartElection(GroupReplica follower, Duration timeout) {
    GroupSpec spec = follower.spec();
    if (network.isMultiNode()) {
      return true;
    }
    if (network.healthyLeader(spec, follower.brokerId(), follower.status().term()).isPresent()
        || isAnyMemberStarting(spec)) {
      return false;
    }
    Map<Integer, TermIndex> lastEntries = network.lastDurableEntries(spec);
    boolean hasRival =
        lastEntries.keySet().stream()
            .filter(member -> member != follower.brokerId() && isEligible(spec, member))
            .anyMatch(member -> precedes(spec, member, follower.brokerId(), lastEntries));
    long lastLeaderTerm =
        lastEntries.values().stream().mapToLong(TermIndex::getTerm).max().orElse(0);
    return !hasRival || countDeferral(spec, lastLeaderTerm, timeout) > MAX_DEFERRED_TIMEOUTS;
  }

  /** Returns the best candidate among the healthy local members, or empty if there is none. */
  Optional<Integer> bestCandidate(GroupSpec spec) {
    Map<Integer, TermIndex> lastEntries = network.lastDurableEntries(spec);
    return lastEntries.keySet().stream()
        .filter(member -> isEligible(spec, member))
        .max(ranking(spec, lastEntries));
  }

  private boolean isAnyMemberStarting(GroupSpec spec) {
    return spec.memberBrokerIds().stream()
        .filter(network.voteGuard()::isStarting)
        .anyMatch(member -> network.connectedReplica(spec, member).isEmpty());
  }

  /** Returns whether a member is already a candidate, or would be a better one. */
  private boolean precedes(
      GroupSpec spec, int member, int follower, Map<Integer, TermIndex> lastEntries) {
    return network.connectedReplica(spec, member).filter(GroupReplica::isCandidate).isPresent()
        || ranking(spec, lastEntries).compare(member, follower) > 0;
  }

  /** Orders members by their last durable entry. The preferred broker wins a tie. */
  private Comparator<Integer> ranking(GroupSpec spec, Map<Integer, TermIndex> lastEntries) {
    int preferred = network.preferredBroker(spec);
    return Comparator.comparing(
            (Integer member) -> lastEntries.getOrDefault(member, TermIndex.INITIAL_VALUE))
        .thenComparing(member -> member == preferred)
        .thenComparing(Comparator.reverseOrder());
  }

  private boolean isEligible(GroupSpec spec, int member) {
    return network
        .broker(member)
        .filter(broker -> !broker.declinesLeadership())
        .map(broker -> broker.status(spec.number()))
        .filter(status -> status.running() && !status.isStalled())
        .isPresent();
  }

  /** Returns the number of timeouts for which members have deferred since the last leader. */
  private synchronized int countDeferral(GroupSpec spec, long lastLeaderTerm, Duration timeout) {
    long nowNanos = System.nanoTime();
    Deferral deferral = deferrals.get(spec.number());
    if (deferral == null || deferral.lastLeaderTerm() != lastLeaderTerm) {
      deferral = new Deferral(lastLeaderTerm, 1, nowNanos);
    } else if (nowNanos - deferral.countedNanos() >= timeout.toNanos()) {
      deferral = new Deferral(lastLeaderTerm, deferral.timeoutCount() + 1, nowNanos);
    }
    deferrals.put(spec.number(), deferral);
    return deferral.timeoutCount();
  }
}
