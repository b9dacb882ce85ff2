package io.ottla.torture.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tracks the assignments and offset commits of one consumer group. Verifies that a partition has
 * one owner per generation, that only its owner commits, and that committed offsets never decrease.
 * The last holds because members commit only by cursor. Thread-safe.
 */
public final class GroupLedger {
  private final String group;
  private final Findings findings;

  /** The owners by partition and generation. */
  private final Map<Integer, NavigableMap<Integer, Owner>> owners = new HashMap<>();

  private final Map<Integer, Long> ackedOffsets = new TreeMap<>();
  private final Map<Integer, Long> attemptedOffsets = new HashMap<>();
  private long commits;

  /**
   * The owner of a partition, and the {@link System#nanoTime} at which a client first observed the
   * assignment.
   */
  private record Owner(long consumer, long observedAtNanos) {}

  /**
   * An offset commit request.
   *
   * @param generation generation of the poll response whose cursor is committed
   * @param polledOffsets next offset after the events in that response, by partition
   * @param highestOffsets the same over all responses that the consumer has received, because a
   *     cursor may cover more than its own response
   */
  public record Commit(
      long consumer,
      int generation,
      Map<Integer, Long> polledOffsets,
      Map<Integer, Long> highestOffsets,
      long sentAtNanos) {}

  public GroupLedger(String group, Findings findings) {
    this.group = group;
    this.findings = findings;
  }

  public String group() {
    return group;
  }

  /** Records the assignment that a response reported for a consumer, and checks it for overlaps. */
  public synchronized void recordAssignment(
      long consumer, int generation, Set<Integer> partitions, long atNanos) {
    for (int partition : partitions) {
      Owner owner = new Owner(consumer, atNanos);
      Owner previous =
          owners.computeIfAbsent(partition, _ -> new TreeMap<>()).putIfAbsent(generation, owner);
      if (previous != null && previous.consumer() != consumer) {
        findings.add(
            Anomaly.OVERLAP,
            "%s: partition %d in generation %d is assigned to both %d and %d"
                .formatted(group, partition, generation, previous.consumer(), consumer));
      }
    }
  }

  /**
   * Returns the highest offset that any member has tried to commit. A member may start past it only
   * when continuing from its own cursor.
   */
  public synchronized long highestAttempted(int partition) {
    return attemptedOffsets.getOrDefault(partition, 0L);
  }

  /** Records a commit that is about to be sent. */
  public synchronized void recordAttempt(Commit commit) {
    commit
        .polledOffsets()
        .forEach((partition, offset) -> attemptedOffsets.merge(partition, offset, Math::max));
    commit
        .highestOffsets()
        .forEach((partition, offset) -> attemptedOffsets.merge(partition, offset, Math::max));
  }

  /** Records an acknowledged commit and verifies the offsets in its response. */
  public synchronized void recordAck(Commit commit, Map<Integer, Long> reported) {
    commits++;
    for (int partition : commit.polledOffsets().keySet()) {
      if (reported.containsKey(partition)) {
        checkZombieCommit(commit, partition);
      }
    }
    commit
        .polledOffsets()
        .forEach((partition, offset) -> {
          if (reported.getOrDefault(partition, -1L) < offset) {
            reportLostCommit(partition, offset, reported.get(partition));
          }
        });
    reported.forEach((partition, offset) -> ackedOffsets.merge(partition, offset, Math::max));
  }

  private void checkZombieCommit(Commit commit, int partition) {
    owners
        .getOrDefault(partition, new TreeMap<>())
        .tailMap(commit.generation(), false)
        .forEach((generation, owner) -> {
          if (owner.consumer() != commit.consumer()
              && owner.observedAtNanos() < commit.sentAtNanos()) {
            findings.add(
                Anomaly.ZOMBIE_COMMIT,
                ("%s: consumer %d committed partition %d with generation %d, but consumer %d"
                        + " owned it in generation %d")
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

  /**
   * Returns the highest acknowledged commit of each partition. Any later offset fetch must return
   * at least these offsets.
   */
  public synchronized Map<Integer, Long> ackedOffsets() {
    return Map.copyOf(ackedOffsets);
  }

  /**
   * Verifies the result of an offset fetch.
   *
   * @param ackedBefore the value of {@link #ackedOffsets()} before the request was sent
   * @param reported the committed offsets in the response
   */
  public synchronized void verifyCommitted(
      Map<Integer, Long> ackedBefore, Map<Integer, Long> reported) {
    ackedBefore.forEach((partition, ackedOffset) -> {
      if (reported.getOrDefault(partition, -1L) < ackedOffset) {
        reportLostCommit(partition, ackedOffset, reported.get(partition));
      }
    });
  }

  private void reportLostCommit(int partition, long ackedOffset, Long reported) {
    findings.add(
        Anomaly.COMMIT_LOST_OR_REWOUND,
        "%s: partition %d was committed at %d, but the server reports %s"
            .formatted(group, partition, ackedOffset, reported));
  }

  public synchronized long commitCount() {
    return commits;
  }
}
