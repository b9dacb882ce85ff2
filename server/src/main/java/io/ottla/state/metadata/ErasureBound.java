package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.storage.segment.LeaderEpochCache;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Where the events that an {@link Erasure} covers end. Later ones are ordinary events. Immutable.
 *
 * <p>A restore or an unclean recovery moves a log backwards, and new events then reuse offsets.
 * They have a higher leader epoch, so the bound stays valid.
 *
 * @param ends by partition number. A partition that was added later has none
 * @param outboxEnds the journal index and term up to which each data group's transaction parts are
 *     covered, by group number. A group that had enqueued no part has none
 */
public record ErasureBound(
    @JsonProperty("ends") List<End> ends,
    @JsonProperty("outbox_ends") SortedMap<Integer, End> outboxEnds) {
  /**
   * Covers the records of a partition, or the entries of a journal, that are within both limits.
   * Immutable.
   *
   * @param offset exclusive
   * @param leaderEpoch inclusive
   */
  public record End(
      @JsonProperty("offset") long offset, @JsonProperty("leader_epoch") int leaderEpoch) {
    private boolean covers(long position, long epoch) {
      return position < offset && epoch <= leaderEpoch;
    }
  }

  public ErasureBound {
    ends = List.copyOf(ends);
    outboxEnds = Collections.unmodifiableSortedMap(new TreeMap<>(outboxEnds));
  }

  /** Covers all records up to a leader epoch, for a caller that does not know their offsets. */
  public static ErasureBound ofEpoch(int partitions, int lastEpoch) {
    return new ErasureBound(
        Collections.nCopies(partitions, new End(Long.MAX_VALUE, lastEpoch)), new TreeMap<>());
  }

  /** Returns the offset of each end. */
  public List<Long> offsets() {
    return ends.stream().map(End::offset).toList();
  }

  boolean covers(int partition, long offset, int leaderEpoch) {
    return partition < ends.size() && ends.get(partition).covers(offset, leaderEpoch);
  }

  /** Returns whether the transaction parts of this entry in a coordinator's journal are covered. */
  public boolean coversPart(int coordinator, long index, long term) {
    End end = outboxEnds.get(coordinator);
    return end != null && end.covers(index, term);
  }

  /**
   * Returns the exclusive end in a partition's log.
   *
   * @param epochs those of the log, read after its end offset
   */
  public long endOffset(int partition, long logEndOffset, LeaderEpochCache epochs) {
    if (partition >= ends.size()) {
      return 0;
    }
    End end = ends.get(partition);
    long epochEndOffset = epochs.endOffsetFor(end.leaderEpoch(), logEndOffset).endOffset();
    return Math.min(Math.min(end.offset(), logEndOffset), epochEndOffset);
  }

  /**
   * Returns this bound with the results of {@link #endOffset} as its offsets. A log remembers only
   * its latest epochs, so the epoch alone would cover later events in the long run.
   */
  public ErasureBound at(List<Long> endOffsets) {
    return new ErasureBound(
        IntStream.range(0, Math.min(ends.size(), endOffsets.size()))
            .mapToObj(i -> new End(endOffsets.get(i), ends.get(i).leaderEpoch()))
            .toList(),
        outboxEnds);
  }
}
