package io.ottla.replication.journal;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The note that one broker keeps of one group. Immutable.
 *
 * @param end the last entry of this broker's own replica that is surely forced; the replica may
 *     have acked everything up to this entry
 * @param committed the last entry that the broker knows to be committed; a replica that has less
 *     must not lead
 * @param term the newest term that the broker has seen
 * @param voteSum the {@link VoteFile.Read#sum} of the replica's {@code raft-meta}; empty before the
 *     first one is noted
 * @param members the same as {@code end} for each member, by broker, as far as this broker knows it
 */
public record AckWatermark(
    TermIndex end,
    TermIndex committed,
    long term,
    OptionalLong voteSum,
    Map<Integer, TermIndex> members) {
  /** The note of a group of which nothing is acked or known. */
  public static final AckWatermark NOTHING =
      new AckWatermark(
          TermIndex.INITIAL_VALUE, TermIndex.INITIAL_VALUE, 0, OptionalLong.empty(), Map.of());

  public AckWatermark {
    members = Map.copyOf(members);
  }

  /** Returns the same note with another end. */
  public AckWatermark withEnd(TermIndex other) {
    return new AckWatermark(other, committed, term, voteSum, members);
  }

  /**
   * Returns the note after a rebuild of the broker's own replica. The checkpoint replaces the
   * replica's end in both places that name it.
   */
  AckWatermark rebuiltAt(int brokerId, TermIndex checkpoint) {
    Map<Integer, TermIndex> ends = new HashMap<>(members);
    ends.replace(brokerId, checkpoint);
    return new AckWatermark(checkpoint, committed, term, voteSum, ends);
  }

  /**
   * Returns the same note with another sum of {@code raft-meta}, and with its term if that is
   * newer.
   */
  public AckWatermark withVote(VoteFile.Read read) {
    long newest = Math.max(term, read.term().orElse(0));
    return new AckWatermark(end, committed, newest, OptionalLong.of(read.sum()), members);
  }

  /** Returns the later of two places, ordered by term and then by index. */
  public static TermIndex later(TermIndex one, TermIndex other) {
    return one.compareTo(other) >= 0 ? one : other;
  }
}
