package io.ottla.state.group;

import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.Set;

/**
 * The session of a member of Kafka's consumer protocol. Has one owner, the coordinator.
 *
 * <p>A member reports its partitions when it has finished taking an assignment. It also repeats
 * them after an error or a missing answer, perhaps while it takes an older assignment. So a
 * repeated report counts only if it is exactly the present assignment. Otherwise the member still
 * has something to do, and will report again.
 *
 * <p>Such a report cannot show that the member is taking more than it has. Then it may read a
 * partition beside the new owner for a moment, as with Kafka. Its commits there are refused.
 */
final class ConsumerSession {
  private long lastSeenMs;
  private long stableAtMs;
  private Optional<Set<TopicPartition>> owned = Optional.empty();
  private Optional<Set<TopicPartition>> told = Optional.empty();

  /** Whether the member has said what it owns since it was told something else than before. */
  private boolean hasAnswered;

  /** Whether the last heartbeat has repeated what the member owns. */
  private boolean hasRepeated;

  ConsumerSession(long nowMs) {
    this.lastSeenMs = nowMs;
    this.stableAtMs = nowMs;
  }

  /** Notes a sign of life. */
  void touch(long nowMs) {
    lastSeenMs = nowMs;
  }

  /** Notes a heartbeat with the partitions that the member has, if it says so. */
  void beat(ConsumerRequest request, long nowMs) {
    touch(nowMs);
    hasRepeated = request.owned().isPresent() && (request.topics().isPresent() || told.isEmpty());
    if (request.owned().isPresent()) {
      owned = request.owned();
      hasAnswered = !hasRepeated || owned.equals(told);
    }
  }

  long lastSeenMs() {
    return lastSeenMs;
  }

  boolean knowsPartitions() {
    return owned.isPresent();
  }

  /**
   * Returns whether the member was told to let go of the partition, and has done so. An earlier
   * report does not count, as the member may take a partition long after it was told to.
   */
  boolean hasLetGo(TopicPartition partition) {
    return hasAnswered
        && told.filter(partitions -> !partitions.contains(partition)).isPresent()
        && owned.filter(partitions -> !partitions.contains(partition)).isPresent();
  }

  /** Returns the partitions that the member has to be told; empty if it knows them. */
  Optional<Set<TopicPartition>> tell(Set<TopicPartition> assigned, boolean isAsked) {
    Optional<Set<TopicPartition>> now = Optional.of(assigned);
    boolean isSame = told.equals(now);
    boolean isKnown = isSame && !isAsked;
    hasAnswered = hasRepeated ? owned.equals(now) : hasAnswered && isSame;
    told = now;
    return isKnown ? Optional.empty() : now;
  }

  /** Notes whether the member still has to let go of partitions. */
  void isSettled(boolean hasNothingToRevoke, long nowMs) {
    if (hasNothingToRevoke) {
      stableAtMs = nowMs;
    }
  }

  /** Returns whether the member was silent, or has kept a partition, for too long. */
  boolean isOver(Member member, long nowMs) {
    if (nowMs - lastSeenMs > member.subscription().sessionTimeoutMs()) {
      return true;
    }
    long lateMs = nowMs - stableAtMs - ConsumerCoordinator.HEARTBEAT_MS;
    return lateMs > 0
        && member.owned().values().stream().anyMatch(Ownership::revoking)
        && lateMs > ConsumerMetadata.of(member).rebalanceTimeoutMs();
  }
}
