package io.ottla.state.group;

import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The in-memory session of a member that uses the Kafka consumer protocol. Not thread-safe; owned
 * by the coordinator.
 *
 * <p>A member acknowledges an assignment by reporting its owned partitions once it has reconciled
 * it. It also resends that report after an error or a lost response, possibly while still
 * reconciling an older assignment. A resent report therefore counts as an acknowledgement only if
 * it equals the current assignment. Otherwise the member has more to reconcile and will report
 * again.
 *
 * <p>A resent report does not reveal partitions that the member is in the process of acquiring. As
 * in Kafka, the member may then briefly read a partition concurrently with the new owner, but its
 * commits for that partition are rejected.
 */
final class ConsumerSession {
  private long lastSeenMs;
  private long lastStableMs;
  private Optional<Set<TopicPartition>> reportedPartitions = Optional.empty();
  private Optional<Set<TopicPartition>> sentAssignment = Optional.empty();

  /** Whether the member has reported its partitions since it was last sent a changed assignment. */
  private boolean acknowledged;

  /** Whether the last heartbeat resent the owned partitions, as opposed to reporting a change. */
  private boolean reportWasResent;

  ConsumerSession(long nowMs) {
    this.lastSeenMs = nowMs;
    this.lastStableMs = nowMs;
  }

  /** Restarts the session timeout. */
  void touch(long nowMs) {
    lastSeenMs = nowMs;
  }

  /** Records a heartbeat and the owned partitions that it reports, if any. */
  void onHeartbeat(ConsumerRequest request, long nowMs) {
    touch(nowMs);
    reportWasResent =
        request.owned().isPresent() && (request.topics().isPresent() || sentAssignment.isEmpty());
    if (request.owned().isPresent()) {
      reportedPartitions = request.owned();
      acknowledged = !reportWasResent || reportedPartitions.equals(sentAssignment);
    }
  }

  long lastSeenMs() {
    return lastSeenMs;
  }

  boolean hasOwnershipReport() {
    return reportedPartitions.isPresent();
  }

  /** Returns whether the last assignment that the member was sent has exactly these partitions. */
  boolean wasSent(Set<TopicPartition> partitions) {
    return sentAssignment.equals(Optional.of(partitions));
  }

  /**
   * Returns whether the member has acknowledged the partition's revocation. A report that predates
   * the revocation does not count, because a member may acquire a partition long after it was
   * assigned.
   */
  boolean hasReleased(TopicPartition partition) {
    return acknowledged
        && sentAssignment.filter(partitions -> !partitions.contains(partition)).isPresent()
        && reportedPartitions.filter(partitions -> !partitions.contains(partition)).isPresent();
  }

  /**
   * Records the assignment as sent, and returns it for the response. Returns empty if it was
   * already sent, unless {@code forceSend} is set.
   */
  Optional<Set<TopicPartition>> prepareAssignment(Set<TopicPartition> assigned, boolean forceSend) {
    Optional<Set<TopicPartition>> assignment = Optional.of(assigned);
    boolean unchanged = sentAssignment.equals(assignment);
    boolean canOmit = unchanged && !forceSend;
    acknowledged =
        reportWasResent ? reportedPartitions.equals(assignment) : acknowledged && unchanged;
    sentAssignment = assignment;
    return canOmit ? Optional.empty() : assignment;
  }

  /**
   * Forgets the reported partitions that the member does not own, once its heartbeat is handled. A
   * client can report any number of them, and no limit covers their memory.
   */
  void trimReport(Member member) {
    Set<TopicPartition> owned = member.owned().keySet();
    reportedPartitions =
        reportedPartitions.map(
            reported -> reported.stream().filter(owned::contains).collect(Collectors.toSet()));
  }

  /** Restarts the rebalance timeout if the member has no pending revocations. */
  void updateStableTime(boolean hasNothingToRevoke, long nowMs) {
    if (hasNothingToRevoke) {
      lastStableMs = nowMs;
    }
  }

  /**
   * Returns whether the session timed out, or the member failed to release a revoked partition
   * within its rebalance timeout.
   */
  boolean isExpired(Member member, long nowMs) {
    if (nowMs - lastSeenMs > member.subscription().sessionTimeoutMs()) {
      return true;
    }
    long revokingMs = nowMs - lastStableMs - ConsumerCoordinator.HEARTBEAT_INTERVAL_MS;
    return revokingMs > 0
        && member.owned().values().stream().anyMatch(Ownership::revoking)
        && revokingMs > ConsumerMetadata.of(member).rebalanceTimeoutMs();
  }
}
