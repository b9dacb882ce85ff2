package io.ottla.replication.replica;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The rounds of a group that are in a journal and have no outcome yet, by their place there. All
 * replicas of this process report here what they find committed. So a round that has lost its
 * leader still gets its outcome. Thread-safe.
 */
public final class PendingProposals {
  private final ConcurrentNavigableMap<JournalPlace, Proposal> rounds =
      new ConcurrentSkipListMap<>();

  /** The place of an entry. No two entries have both the same term and the same index. */
  private record JournalPlace(long term, long index) implements Comparable<JournalPlace> {
    @Override
    public int compareTo(JournalPlace other) {
      int byTerm = Long.compare(term, other.term);
      return byTerm != 0 ? byTerm : Long.compare(index, other.index);
    }
  }

  /** Remembers a round until it has an outcome. Called under the journal's lock. */
  void add(long index, Proposal round) {
    JournalPlace place = new JournalPlace(round.term(), index);
    Proposal before = rounds.put(place, round);
    if (before != null) {
      // One leader gives an index twice only if the first entry did not get into its journal.
      before.told(superseded(place));
    }
    var _ = round.outcome().whenComplete((_, _) -> rounds.remove(place, round));
  }

  /**
   * Called when an entry is committed and applied on some replica. Terms never decrease in a
   * journal. So no entry of an older term can still be committed at this index or behind it.
   *
   * @param result the state's result; null for one of the engine's own entries
   */
  void committed(long term, long index, @Nullable Object result) {
    if (rounds.isEmpty()) {
      return;
    }
    Proposal round = rounds.get(new JournalPlace(term, index));
    if (round != null && result != null) {
      round.told(new RoundOutcome.Applied(index, result));
    }
    rounds
        .headMap(new JournalPlace(term, 0))
        .forEach(
            (place, older) -> {
              if (place.index() >= index) {
                older.told(superseded(place));
              }
            });
  }

  private static RoundOutcome superseded(JournalPlace place) {
    return new RoundOutcome.NotAppended("a later leader has not got it: index " + place.index());
  }

  /** Called when no replica is left here that could report an outcome. */
  void abandon(String reason) {
    rounds.values().forEach(round -> round.abandoned(reason));
  }
}
