package io.ottla.cluster.runtime;

import io.ottla.replication.JournalMirror;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Records what brokers have reported as durable, to clients and to each other. Thread-safe. */
final class DurabilityHistory implements JournalMirror.DurabilityListener {
  private final List<Event> events = new ArrayList<>();
  private final Map<Path, Long> syncedIndexes = new HashMap<>();
  private final Map<Path, Long> pendingTruncations = new HashMap<>();
  private final Map<String, Vote> votes = new HashMap<>();
  private final Set<Path> deletedJournals = new HashSet<>();

  /** An acknowledged event. */
  record Event(String topic, int partition, long offset, String key, String value) {}

  /** A granted vote. The voter must not vote for another candidate in the same term. */
  record Vote(long term, String candidate) {}

  /**
   * Everything that had to be durable at one point in time. Immutable.
   *
   * @param events the acknowledged events
   * @param syncedIndexes the last index reported as fsynced, by journal directory
   * @param votes the latest vote, by group and voter
   * @param deletedJournals journals that the test deleted on purpose
   */
  record Guarantees(
      List<Event> events,
      Map<Path, Long> syncedIndexes,
      Map<String, Vote> votes,
      Set<Path> deletedJournals) {}

  synchronized Guarantees snapshot() {
    return new Guarantees(
        List.copyOf(events),
        Map.copyOf(syncedIndexes),
        Map.copyOf(votes),
        Set.copyOf(deletedJournals));
  }

  /**
   * Discards everything recorded after the given snapshot, to simulate that the process was killed
   * at that point.
   */
  synchronized void rollBackTo(Guarantees guarantees) {
    events.clear();
    events.addAll(guarantees.events());
    syncedIndexes.clear();
    syncedIndexes.putAll(guarantees.syncedIndexes());
    pendingTruncations.clear();
    votes.clear();
    votes.putAll(guarantees.votes());
    deletedJournals.clear();
    deletedJournals.addAll(guarantees.deletedJournals());
  }

  synchronized void recordAck(Event event) {
    events.add(event);
  }

  static String voterKey(String group, String voter) {
    return group + " by " + voter;
  }

  /** Records the fsynced index, capped at the truncation index while a truncation is pending. */
  @Override
  public synchronized void onFsync(Path journal, long index) {
    Long truncationIndex = pendingTruncations.get(journal);
    if (truncationIndex != null && index <= truncationIndex) {
      pendingTruncations.remove(journal);
    }
    syncedIndexes.put(journal, truncationIndex == null ? index : Math.min(truncationIndex, index));
  }

  @Override
  public synchronized void onTruncate(Path journal, long index) {
    pendingTruncations.merge(journal, index, Math::min);
    syncedIndexes.computeIfPresent(journal, (_, previous) -> Math.min(previous, index));
  }

  /**
   * Stops tracking a journal that is replaced by a copy from another replica, whose checkpoint
   * supersedes it.
   */
  @Override
  public synchronized void onReplace(Path journal) {
    syncedIndexes.remove(journal);
    pendingTruncations.remove(journal);
  }

  @Override
  public synchronized void onVote(String group, String voter, long term, String candidate) {
    votes.merge(
        voterKey(group, voter),
        new Vote(term, candidate),
        (previous, vote) -> vote.term() > previous.term() ? vote : previous);
  }

  synchronized void markDeleted(Path journal) {
    deletedJournals.add(journal);
    onReplace(journal);
  }

  synchronized void markRebuilt(Path journal) {
    deletedJournals.remove(journal);
  }
}
