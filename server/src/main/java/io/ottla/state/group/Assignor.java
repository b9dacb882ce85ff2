package io.ottla.state.group;

import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Computes the target assignment of {@link ServerAssignor#UNIFORM}. Deterministic; each instance
 * performs one computation.
 *
 * <p>The assignment is balanced: no member owns a partition of a topic while its load (partition
 * count) exceeds that of another subscriber of the topic by two or more. It is also sticky: members
 * keep their partitions where balance allows.
 *
 * <p>Each move transfers a partition to a less loaded subscriber, which lowers the sum of squared
 * loads. The algorithm therefore terminates, and moves partitions only to improve balance.
 */
final class Assignor {
  private final SortedMap<TopicPartition, String> owners = new TreeMap<>();
  private final Map<String, Candidate> candidates = new HashMap<>();

  /** The subscribers of each topic, least loaded first. */
  private final SortedMap<UUID, TreeSet<Candidate>> subscribersByLoad = new TreeMap<>();

  /** Topics that share their set of subscribers share one ranking, which a move updates once. */
  private final IdentityHashMap<SortedSet<String>, TreeSet<Candidate>> sharedRankings =
      new IdentityHashMap<>();

  private Assignor() {}

  /** The current owner of a partition, and whether the partition is being revoked from it. */
  record CurrentOwner(String memberId, boolean revoking) {}

  /**
   * A partition in the order of preference for moving. Those already being revoked (not stable)
   * sort first.
   */
  private record MovablePartition(TopicPartition partition, boolean stable)
      implements Comparable<MovablePartition> {
    @Override
    public int compareTo(MovablePartition other) {
      int comparison = Boolean.compare(stable, other.stable);
      return comparison != 0 ? comparison : other.partition.compareTo(partition);
    }
  }

  /**
   * A member that is eligible for partitions. Its load is the sort key of the rankings, so it must
   * be removed from them while the load changes.
   */
  private static final class Candidate implements Comparable<Candidate> {
    private final String memberId;
    private final List<TreeSet<Candidate>> rankings = new ArrayList<>();
    private final Map<UUID, TreeSet<MovablePartition>> owned = new HashMap<>();
    private int load;

    private Candidate(String memberId) {
      this.memberId = memberId;
    }

    private void addPartition(MovablePartition movable) {
      owned.computeIfAbsent(movable.partition().topicId(), _ -> new TreeSet<>()).add(movable);
      load++;
    }

    private boolean ownsPartitionOf(UUID topicId) {
      TreeSet<MovablePartition> partitions = owned.get(topicId);
      return partitions != null && !partitions.isEmpty();
    }

    private MovablePartition removePartitionOf(UUID topicId) {
      load--;
      return owned.get(topicId).removeFirst();
    }

    private void removeFromRankings() {
      rankings.forEach(ranking -> ranking.remove(this));
    }

    private void addToRankings() {
      rankings.forEach(ranking -> ranking.add(this));
    }

    @Override
    public int compareTo(Candidate other) {
      int comparison = Integer.compare(load, other.load);
      return comparison != 0 ? comparison : memberId.compareTo(other.memberId);
    }
  }

  /**
   * Returns the id of the target owner of each partition. Partitions without subscribers are
   * omitted.
   *
   * @param partitionCounts the partition count of each topic
   * @param subscribers the ids of the eligible members, by topic; topics may share a set
   * @param currentOwners the current owner of each partition that an eligible member owns
   */
  static SortedMap<TopicPartition, String> assign(
      SortedMap<UUID, Integer> partitionCounts,
      Map<UUID, SortedSet<String>> subscribers,
      Map<TopicPartition, CurrentOwner> currentOwners) {
    Assignor assignor = new Assignor();
    List<MovablePartition> unassigned = new ArrayList<>();
    partitionCounts.forEach((topicId, count) -> {
      SortedSet<String> eligibleMembers = subscribers.getOrDefault(topicId, new TreeSet<>());
      for (int i = 0; i < count; i++) {
        TopicPartition partition = new TopicPartition(topicId, i);
        CurrentOwner owner = currentOwners.get(partition);
        MovablePartition movable =
            new MovablePartition(partition, owner == null || !owner.revoking());
        if (owner == null || !eligibleMembers.contains(owner.memberId())) {
          unassigned.add(movable);
        } else {
          assignor.assignTo(movable, assignor.candidate(owner.memberId()));
        }
      }
    });
    subscribers.forEach(assignor::rankSubscribers);
    unassigned.forEach(assignor::assignToLeastLoaded);
    assignor.balance();
    return assignor.owners;
  }

  private Candidate candidate(String memberId) {
    return candidates.computeIfAbsent(memberId, Candidate::new);
  }

  /** Sorts the topic's subscribers by their current load. */
  private void rankSubscribers(UUID topicId, SortedSet<String> memberIds) {
    if (!sharedRankings.containsKey(memberIds)) {
      TreeSet<Candidate> ranking = new TreeSet<>();
      for (String memberId : memberIds) {
        Candidate candidate = candidate(memberId);
        candidate.rankings.add(ranking);
        ranking.add(candidate);
      }
      sharedRankings.put(memberIds, ranking);
    }
    subscribersByLoad.put(topicId, sharedRankings.get(memberIds));
  }

  private void assignTo(MovablePartition movable, Candidate owner) {
    owners.put(movable.partition(), owner.memberId);
    owner.addPartition(movable);
  }

  private void assignToLeastLoaded(MovablePartition movable) {
    TreeSet<Candidate> ranking = subscribersByLoad.get(movable.partition().topicId());
    if (ranking != null && !ranking.isEmpty()) {
      Candidate leastLoaded = ranking.first();
      leastLoaded.removeFromRankings();
      assignTo(movable, leastLoaded);
      leastLoaded.addToRankings();
    }
  }

  private void balance() {
    boolean moved = true;
    while (moved) {
      moved = false;
      for (UUID topicId : subscribersByLoad.keySet()) {
        while (moveOnePartition(topicId)) {
          moved = true;
        }
      }
    }
  }

  /**
   * Moves one of the topic's partitions from its most loaded owner to its least loaded subscriber.
   * Returns false if that would not improve the balance.
   */
  private boolean moveOnePartition(UUID topicId) {
    TreeSet<Candidate> ranking = subscribersByLoad.get(topicId);
    for (Candidate candidate : ranking.descendingSet()) {
      if (candidate.load - ranking.first().load < 2) {
        return false;
      }
      if (candidate.ownsPartitionOf(topicId)) {
        candidate.removeFromRankings();
        MovablePartition movable = candidate.removePartitionOf(topicId);
        candidate.addToRankings();
        assignToLeastLoaded(movable);
        return true;
      }
    }
    return false;
  }
}
