package io.ottla.replication.replica;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * A group's proposals that have been appended to a journal but have no outcome yet, keyed by term
 * and index. All local replicas report their committed entries to this class, so a proposal gets
 * its outcome even if its leader fails. Thread-safe.
 *
 * <p>When the leader loses leadership or its broker stops, the proposal waits until any replica in
 * the process applies an entry that decides it. A new leader has applied one by the time it is
 * ready to serve. The outcome is unknown only if no replica resolves it within five seconds, or if
 * no replica is left. While the original leader still responds, its result is used, because a read
 * that follows the response goes to that leader.
 *
 * <p>A proposal was committed if the committed entry at its index has its term. It will never be
 * committed if an entry of a later term is committed at or before that index.
 */
public final class PendingProposals {
  private final ConcurrentNavigableMap<EntryId, Proposal> proposals = new ConcurrentSkipListMap<>();

  /** The term and index that uniquely identify an entry. */
  private record EntryId(long term, long index) implements Comparable<EntryId> {
    @Override
    public int compareTo(EntryId other) {
      int byTerm = Long.compare(term, other.term);
      return byTerm != 0 ? byTerm : Long.compare(index, other.index);
    }
  }

  /** Tracks a proposal until it completes. Called under the journal lock. */
  void add(long index, Proposal proposal) {
    EntryId entryId = new EntryId(proposal.term(), index);
    Proposal previous = proposals.put(entryId, proposal);
    if (previous != null) {
      // A leader reuses an index only if the first entry was not appended to its journal.
      previous.reportOutcome(superseded(entryId));
    }
    var _ = proposal.outcome().whenComplete((_, _) -> proposals.remove(entryId, proposal));
  }

  /**
   * Resolves proposals after a replica has applied a committed entry. Terms never decrease within a
   * journal, so no proposal from an older term can still be committed at or after this index.
   *
   * @param result the state machine's result, or null for a Ratis-internal entry
   */
  void onCommitted(long term, long index, @Nullable Object result) {
    if (proposals.isEmpty()) {
      return;
    }
    Proposal proposal = proposals.get(new EntryId(term, index));
    if (proposal != null && result != null) {
      proposal.reportOutcome(new ProposalOutcome.Applied(index, result));
    }
    proposals
        .headMap(new EntryId(term, 0))
        .forEach((entryId, older) -> {
          if (entryId.index() >= index) {
            older.reportOutcome(superseded(entryId));
          }
        });
  }

  private static ProposalOutcome superseded(EntryId entryId) {
    return new ProposalOutcome.NotAppended(
        "the entry at index " + entryId.index() + " was superseded by a newer leader");
  }

  /** Abandons all proposals when no local replica remains to report their outcomes. */
  void abandon(String reason) {
    proposals.values().forEach(proposal -> proposal.abandon(reason));
  }
}
