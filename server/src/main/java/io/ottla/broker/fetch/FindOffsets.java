package io.ottla.broker.fetch;

import io.ottla.broker.fetch.Absence.Reason;
import io.ottla.broker.fetch.LedPartitions.Place;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.OffsetLookup;
import io.ottla.broker.store.PartitionReader;
import io.ottla.broker.store.PartitionReader.Range;
import io.ottla.log.batch.CorruptBatchException;
import io.ottla.log.segment.EpochHistory;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * Finds offsets by time, and the ends of leaders' epochs. One broker is asked, and answers only for
 * the partitions that it leads. Thread-safe.
 */
public final class FindOffsets {
  private final TopicDirectory directory;

  /** Creates the use case; the directory knows what the caller may consume. */
  public FindOffsets(TopicDirectory directory) {
    this.directory = directory;
  }

  /** A place in a partition that a client describes. */
  public sealed interface Wanted {
    /** The first offset. */
    record Earliest() implements Wanted {}

    /** The offset that the next record gets. */
    record Latest() implements Wanted {}

    /** The first of the records with the largest time. */
    record LargestTime() implements Wanted {}

    /** The first record with this time or a later one, in milliseconds since the epoch. */
    record Since(long timestampMs) implements Wanted {}
  }

  /** The find in a partition. */
  public sealed interface Found {
    /**
     * An offset.
     *
     * @param timestampMs the time of the record there; -1 if no record was looked for
     * @param leaderEpoch the epoch of the leader that appended the offset, or the latest one
     */
    record At(long offset, long timestampMs, int leaderEpoch) implements Found {}

    /** The partition has no such record. */
    record Nothing() implements Found {}

    /** The broker does not answer for the partition. */
    record Absent(Absence absence) implements Found {}

    /** A batch on the way is damaged on all replicas that can be asked. */
    record Damaged(String detail) implements Found {}
  }

  /** Finds an offset in a partition that the broker leads. */
  public Found find(ServingCluster cluster, int brokerId, AskedPartition asked, Wanted wanted) {
    return switch (new LedPartitions(cluster, brokerId, directory.permit()).find(asked)) {
      case Place.Elsewhere(Absence absence) -> new Found.Absent(absence);
      case Place.Here here -> find(here, wanted);
    };
  }

  private static Found find(Place.Here here, Wanted wanted) {
    PartitionReader reader = here.reader();
    UUID topicId = here.id().topicId();
    int partition = here.id().partition();
    Optional<Range> range = reader.range(topicId, partition);
    if (range.isEmpty()) {
      return notNow();
    }
    try {
      return switch (wanted) {
        case Wanted.Earliest() -> new Found.At(range.get().startOffset(), -1, here.epoch());
        case Wanted.Latest() -> new Found.At(range.get().endOffset(), -1, here.epoch());
        case Wanted.LargestTime() -> found(reader.latestTimestamp(topicId, partition));
        case Wanted.Since(long timestampMs) ->
            found(reader.offsetForTimestamp(topicId, partition, timestampMs));
      };
    } catch (CorruptBatchException e) {
      return new Found.Damaged(e.getMessage());
    } catch (IOException e) {
      return notNow();
    }
  }

  private static Found found(OffsetLookup lookup) {
    return switch (lookup) {
      case OffsetLookup.Found(long offset, long timestampMs, int epoch) ->
          new Found.At(offset, timestampMs, epoch);
      case OffsetLookup.NoneYet(_) -> new Found.Nothing();
      case OffsetLookup.NoSuchPartition() -> notNow();
    };
  }

  private static Found notNow() {
    return new Found.Absent(Absence.of(Reason.NOT_LEADER));
  }

  /**
   * Finds the end of a leader's epoch: the largest epoch up to {@code epoch} with records, and the
   * offset behind them. The present leader's epoch ends at the partition's end. An epoch above it
   * has no end.
   *
   * @return {@link Found.At} without a time, or another answer
   */
  public Found endOfEpoch(ServingCluster cluster, int brokerId, AskedPartition asked, int epoch) {
    return switch (new LedPartitions(cluster, brokerId, directory.permit()).find(asked)) {
      case Place.Elsewhere(Absence absence) -> new Found.Absent(absence);
      case Place.Here here when epoch < 0 || epoch > here.epoch() -> new Found.Nothing();
      case Place.Here here ->
          here.reader()
              .endOfEpoch(here.id().topicId(), here.id().partition(), epoch)
              .map(end -> at(end, epoch == here.epoch() ? epoch : end.epoch()))
              .orElseGet(FindOffsets::notNow);
    };
  }

  private static Found at(EpochHistory.End end, int epoch) {
    return new Found.At(end.endOffset(), -1, epoch);
  }
}
