package io.ottla.replication.journal;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A broker's record of how far a group has acked and committed entries, used to detect data loss at
 * startup. Immutable.
 *
 * @param lastDurable the last entry known to be fsynced by the local replica, which may have acked
 *     everything up to it
 * @param committed the last entry known to be committed; a replica without it must not become
 *     leader
 * @param term the highest term observed by the broker
 * @param voteChecksum the {@link VoteFile.Summary#checksum} of the replica's {@code raft-meta}, or
 *     empty if none has been recorded
 * @param lastDurableByMember the last entry known to be fsynced by each member, by broker id
 */
public record AckWatermark(
    TermIndex lastDurable,
    TermIndex committed,
    long term,
    OptionalLong voteChecksum,
    Map<Integer, TermIndex> lastDurableByMember) {
  /** The watermark of a group for which nothing has been acked or recorded. */
  public static final AckWatermark EMPTY =
      new AckWatermark(
          TermIndex.INITIAL_VALUE, TermIndex.INITIAL_VALUE, 0, OptionalLong.empty(), Map.of());

  public AckWatermark {
    lastDurableByMember = Map.copyOf(lastDurableByMember);
  }

  /** Returns a copy with the given last durable entry. */
  public AckWatermark withLastDurable(TermIndex entry) {
    return new AckWatermark(entry, committed, term, voteChecksum, lastDurableByMember);
  }

  /**
   * Returns the watermark after a rebuild of the local replica. The checkpoint becomes the
   * replica's last durable entry, in the per-member map as well.
   */
  AckWatermark rebuiltAt(int brokerId, TermIndex checkpoint) {
    Map<Integer, TermIndex> updatedMembers = new HashMap<>(lastDurableByMember);
    updatedMembers.replace(brokerId, checkpoint);
    return new AckWatermark(checkpoint, committed, term, voteChecksum, updatedMembers);
  }

  /**
   * Returns a copy with the checksum of the given {@code raft-meta}, and with its term if that is
   * higher.
   */
  public AckWatermark withVote(VoteFile.Summary vote) {
    long latestTerm = Math.max(term, vote.term().orElse(0));
    return new AckWatermark(
        lastDurable, committed, latestTerm, OptionalLong.of(vote.checksum()), lastDurableByMember);
  }

  /** Returns the later of two journal positions, comparing terms first and then indexes. */
  public static TermIndex max(TermIndex a, TermIndex b) {
    return a.compareTo(b) >= 0 ? a : b;
  }
}
