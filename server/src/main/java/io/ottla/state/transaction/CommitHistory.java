package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.metadata.Rollback;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Numbers the HTTP transactions that a coordinator commits, and records which of them have lost
 * events since. The receipt or sequence of a transaction is not stored with its events, so it can
 * outlive them. It therefore has the <i>commit number</i>, by which a retry is checked.
 * Thread-safe; only the apply thread modifies it.
 *
 * <p>A restore of a topic, or the decision to give up damaged events, tells all coordinators before
 * it takes effect. Unclean recoveries are recorded outside the groups, and a coordinator applies
 * them before its next decision.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Commit numbers increase. Each is at least the append time in microseconds, so they are not
 *       reused after a recovery to an older state.
 *   <li>A retry is a duplicate only if no loss affects the original. It commits again only if all
 *       events of the original are lost.
 *   <li>At most {@link #MAX_LOSSES} are kept. Older ones are merged, which can only turn the result
 *       for a retry into an error.
 * </ul>
 */
public final class CommitHistory {
  static final int MAX_LOSSES = 256;

  private static final long NUMBERS_PER_MS = 1000;

  private final List<EventLoss> losses = new ArrayList<>();
  private final List<Rollback> rollbacks = new ArrayList<>();
  private long lastNumber;

  /**
   * The state as stored in a checkpoint. Immutable.
   *
   * @param lastNumber the latest commit number, or 0 if there is none
   */
  public record Snapshot(
      @JsonProperty("last_number") long lastNumber,
      @JsonProperty("losses") List<EventLoss> losses,
      @JsonProperty("rollbacks") List<Rollback> rollbacks) {
    public static final Snapshot EMPTY = new Snapshot(0, List.of(), List.of());

    /** Returns the losses of a topic that is restored from the moment of this snapshot. */
    public List<EventLoss> lossesAfterRestoreOf(String topic) {
      List<EventLoss> result = new ArrayList<>(losses);
      result.removeIf(loss -> !loss.topic().equals(Optional.of(topic)));
      result.add(EventLoss.completeIn(topic, lastNumber));
      return result;
    }
  }

  /** Returns the number for a transaction that commits at this append time. */
  public synchronized long nextNumber(long nowMs) {
    lastNumber = Math.max(lastNumber + 1, nowMs * NUMBERS_PER_MS);
    return lastNumber;
  }

  /**
   * Checks the retry of a transaction that has committed.
   *
   * @param topics the names of the topics that it changes
   * @return {@code DUPLICATE} if it has lost nothing, {@code DONE} if it has lost everything and so
   *     may commit again, and otherwise {@code EVENTS_LOST}
   */
  public synchronized TransactionResult checkRetry(long commitNumber, Collection<String> topics) {
    if (topics.stream().allMatch(topic -> lossesOf(commitNumber, topic).isEmpty())) {
      return TransactionResult.DUPLICATE;
    }
    boolean hasLostEverything =
        topics.stream()
            .allMatch(
                topic -> lossesOf(commitNumber, topic).stream().anyMatch(EventLoss::isComplete));
    return hasLostEverything ? TransactionResult.DONE : TransactionResult.EVENTS_LOST;
  }

  private List<EventLoss> lossesOf(long commitNumber, String topic) {
    return losses.stream().filter(loss -> loss.affects(commitNumber, topic)).toList();
  }

  /** Records losses, which affect no later commit; see {@link TransactionCommand.RecordLosses}. */
  public synchronized void addLosses(Set<String> replacedTopics, List<EventLoss> added) {
    losses.removeIf(loss -> loss.topic().filter(replacedTopics::contains).isPresent());
    added.stream()
        .map(loss -> loss.endingAt(lastNumber))
        .filter(loss -> loss.afterCommit() < loss.upToCommit())
        .distinct()
        .forEach(losses::add);
    if (losses.size() > MAX_LOSSES) {
      List<EventLoss> oldest = losses.subList(0, losses.size() - MAX_LOSSES + 1);
      long upToCommit = oldest.stream().mapToLong(EventLoss::upToCommit).max().orElseThrow();
      oldest.clear();
      losses.addFirst(EventLoss.ANYWHERE.endingAt(upToCommit));
    }
  }

  /** Records a rollback, and returns whether it is new. */
  public synchronized boolean addRollback(Rollback rollback) {
    return !rollbacks.contains(rollback) && rollbacks.add(rollback);
  }

  /** Returns whether all of these rollbacks are recorded. */
  public synchronized boolean hasRollbacks(List<Rollback> expected) {
    return rollbacks.containsAll(expected);
  }

  public synchronized Snapshot snapshot() {
    return new Snapshot(lastNumber, List.copyOf(losses), List.copyOf(rollbacks));
  }

  /** Loads a snapshot into this history, which must be empty. */
  public synchronized void restore(Snapshot snapshot) {
    lastNumber = snapshot.lastNumber();
    losses.addAll(snapshot.losses());
    rollbacks.addAll(snapshot.rollbacks());
  }
}
