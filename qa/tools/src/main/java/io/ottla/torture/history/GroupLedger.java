package io.ottla.torture.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The offsets that the members of one group were given and have committed. It checks that a
 * partition has one owner, that no member commits another's partition, and that no commit goes
 * back. The members commit by cursor only, so commits only grow. Thread-safe.
 */
public final class GroupLedger {
  private final String group;
  private final Findings findings;

  /** The owners by partition and generation. */
  private final Map<Integer, NavigableMap<Integer, Owner>> owners = new HashMap<>();

  private final Map<Integer, Long> floors = new TreeMap<>();
  private final Map<Integer, Long> attempted = new HashMap<>();
  private long commits;

  /**
   * The owner of a partition, and the time (nanoTime) since which a client has known this owner.
   */
  private record Owner(long consumer, long knownAtNanos) {}

  /**
   * A commit that is to be sent.
   *
   * @param generation the generation of the answer whose cursor the commit names
   * @param given the offset after the events that the answer gave, by partition
   * @param reached the same for all answers that the consumer ever got, since the cursor may hold
   *     more than its answer
   */
  public record Commit(
      long consumer,
      int generation,
      Map<Integer, Long> given,
      Map<Integer, Long> reached,
      long sentAtNanos) {}

  public GroupLedger(String group, Findings findings) {
    this.group = group;
    this.findings = findings;
  }

  public String group() {
    return group;
  }

  /** Notes the partitions that a consumer owns according to an answer. */
  public synchronized void owns(
      long consumer, int generation, Set<Integer> partitions, long atNanos) {
    for (int partition : partitions) {
      Owner owner = new Owner(consumer, atNanos);
      Owner other =
          owners.computeIfAbsent(partition, _ -> new TreeMap<>()).putIfAbsent(generation, owner);
      if (other != null && other.consumer() != consumer) {
        findings.add(
            Anomaly.OVERLAP,
            "%s: partition %d in generation %d belongs to %d and to %d"
                .formatted(group, partition, generation, other.consumer(), consumer));
      }
    }
  }

  /**
   * Returns the highest offset that any member has tried to commit. No member begins past it,
   * unless its own cursor goes on there.
   */
  public synchronized long highestAttempted(int partition) {
    return attempted.getOrDefault(partition, 0L);
  }

  /** Notes a commit that is about to be sent. */
  public synchronized void attempted(Commit commit) {
    commit.given().forEach((partition, offset) -> attempted.merge(partition, offset, Math::max));
    commit.reached().forEach((partition, offset) -> attempted.merge(partition, offset, Math::max));
  }

  /** Notes that a commit was acked, and checks the offsets that its answer shows. */
  public synchronized void acked(Commit commit, Map<Integer, Long> shown) {
    commits++;
    for (int partition : commit.given().keySet()) {
      if (shown.containsKey(partition)) {
        findZombie(commit, partition);
      }
    }
    commit
        .given()
        .forEach(
            (partition, offset) -> {
              if (shown.getOrDefault(partition, -1L) < offset) {
                back(partition, offset, shown.get(partition));
              }
            });
    shown.forEach((partition, offset) -> floors.merge(partition, offset, Math::max));
  }

  private void findZombie(Commit commit, int partition) {
    owners
        .getOrDefault(partition, new TreeMap<>())
        .tailMap(commit.generation(), false)
        .forEach(
            (generation, owner) -> {
              if (owner.consumer() != commit.consumer()
                  && owner.knownAtNanos() < commit.sentAtNanos()) {
                findings.add(
                    Anomaly.ZOMBIE_COMMIT,
                    "%s: %d committed partition %d by generation %d, and %d owned it in %d"
                        .formatted(
                            group,
                            commit.consumer(),
                            partition,
                            commit.generation(),
                            owner.consumer(),
                            generation));
              }
            });
  }

  /** Returns the least offsets that every request from now on must show, by partition. */
  public synchronized Map<Integer, Long> floors() {
    return Map.copyOf(floors);
  }

  /**
   * Checks the committed offsets that a request has shown. The floors are from before this request.
   */
  public synchronized void looked(Map<Integer, Long> floorsBefore, Map<Integer, Long> shown) {
    floorsBefore.forEach(
        (partition, floor) -> {
          if (shown.getOrDefault(partition, -1L) < floor) {
            back(partition, floor, shown.get(partition));
          }
        });
  }

  private void back(int partition, long floor, Long shown) {
    findings.add(
        Anomaly.COMMIT_LOST_OR_BACK,
        "%s: partition %d was committed at %d and shows %s"
            .formatted(group, partition, floor, shown));
  }

  public synchronized long commitCount() {
    return commits;
  }
}
