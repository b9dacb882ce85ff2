package io.ottla.service.fetch;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.service.fetch.LeaderPartitions.PartitionLead;
import io.ottla.service.fetch.PartitionUnavailable.AbsenceReason;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
import io.ottla.state.producer.KafkaProducerStates.LastWrite;
import io.ottla.state.transaction.OpenTransactions.FirstWrite;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.LeaderEpochCache;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Finds offsets by time, the beginnings of open transactions, and the ends of leaders' epochs. One
 * broker is asked, and answers only for the partitions that it leads. Thread-safe.
 */
public final class FindOffsets {
  private final TopicDirectory directory;

  /** Creates the use case; the directory knows what the caller may consume. */
  public FindOffsets(TopicDirectory directory) {
    this.directory = directory;
  }

  /** A place in a partition that a client describes. */
  public sealed interface WantedOffset {
    /** The first offset. */
    record Earliest() implements WantedOffset {}

    /** The offset that the next record gets. */
    record Latest() implements WantedOffset {}

    /** The first of the records with the largest time. */
    record LargestTime() implements WantedOffset {}

    /** The first record with this time or a later one, in milliseconds since the epoch. */
    record Since(long timestampMs) implements WantedOffset {}
  }

  /** The find in a partition. */
  public sealed interface FoundOffset {
    /**
     * An offset.
     *
     * @param timestampMs the time of the record there; -1 if no record was looked for
     * @param leaderEpoch the epoch of the leader that appended the offset, or the latest one
     */
    record At(long offset, long timestampMs, int leaderEpoch) implements FoundOffset {}

    /** The partition has no such record. */
    record Nothing() implements FoundOffset {}

    /** The broker does not answer for the partition. */
    record Absent(PartitionUnavailable absence) implements FoundOffset {}

    /** A batch on the way is damaged on all replicas that can be asked. */
    record Damaged(String detail) implements FoundOffset {}
  }

  /** Finds an offset in a partition that the broker leads. */
  public FoundOffset find(
      ServingCluster cluster, int brokerId, RequestedPartition asked, WantedOffset wanted) {
    return switch (new LeaderPartitions(cluster, brokerId, directory.authorization()).find(asked)) {
      case PartitionLead.Elsewhere(PartitionUnavailable absence) -> new FoundOffset.Absent(absence);
      case PartitionLead.Here here -> find(here, wanted);
    };
  }

  private static FoundOffset find(PartitionLead.Here here, WantedOffset wanted) {
    PartitionReader reader = here.reader();
    UUID topicId = here.id().topicId();
    int partition = here.id().partition();
    Optional<Range> range = reader.stableRange(topicId, partition);
    if (range.isEmpty()) {
      return notNow();
    }
    try {
      return switch (wanted) {
        case WantedOffset.Earliest() ->
            new FoundOffset.At(range.get().startOffset(), -1, here.epoch());
        case WantedOffset.Latest() -> new FoundOffset.At(range.get().endOffset(), -1, here.epoch());
        case WantedOffset.LargestTime() ->
            found(reader.offsetOfMaxTimestamp(topicId, partition), range.get());
        case WantedOffset.Since(long timestampMs) ->
            found(reader.offsetForTimestamp(topicId, partition, timestampMs), range.get());
      };
    } catch (CorruptBatchException e) {
      return new FoundOffset.Damaged(e.getMessage());
    } catch (IOException e) {
      return notNow();
    }
  }

  /** A Kafka producer of a partition, and the first offset of its open transaction there. */
  public record ActiveProducer(LastWrite last, OptionalLong openOffset) {}

  /** The producers of a partition; none if the broker does not answer for it. */
  public record FoundProducers(
      Optional<PartitionUnavailable> absence, List<ActiveProducer> producers) {}

  /** Finds where Kafka's producers stand in a partition that the broker leads. */
  public FoundProducers producers(ServingCluster cluster, int brokerId, RequestedPartition asked) {
    return switch (new LeaderPartitions(cluster, brokerId, directory.authorization()).find(asked)) {
      case PartitionLead.Elsewhere(PartitionUnavailable absence) ->
          new FoundProducers(Optional.of(absence), List.of());
      case PartitionLead.Here(PartitionId id, LeaderReplica led, _, _) ->
          new FoundProducers(
              Optional.empty(),
              led.partition(id.topicId(), id.partition()).stream()
                  .flatMap(replica -> replica.lastWrites().stream())
                  .map(last -> new ActiveProducer(last, openOffset(led, id, last.producerId())))
                  .toList());
    };
  }

  private static OptionalLong openOffset(LeaderReplica led, PartitionId id, long producerId) {
    return led.transactions().openTransactions().find(producerId).stream()
        .flatMap(open -> open.writes().stream())
        .filter(write -> id.equals(new PartitionId(write.topicId(), write.partition())))
        .mapToLong(FirstWrite::offset)
        .min();
  }

  private static FoundOffset found(OffsetLookup lookup, Range readable) {
    return switch (lookup) {
      case OffsetLookup.Found found when found.offset() >= readable.endOffset() ->
          new FoundOffset.Nothing();
      case OffsetLookup.Found(long offset, long timestampMs, int epoch) ->
          new FoundOffset.At(offset, timestampMs, epoch);
      case OffsetLookup.NotFound(_) -> new FoundOffset.Nothing();
      case OffsetLookup.NoSuchPartition() -> notNow();
    };
  }

  private static FoundOffset notNow() {
    return new FoundOffset.Absent(PartitionUnavailable.of(AbsenceReason.NOT_LEADER));
  }

  /**
   * Finds the end of a leader's epoch: the largest epoch up to {@code epoch} with records, and the
   * offset behind them. The present leader's epoch ends at the partition's end. An epoch above it
   * has no end.
   *
   * @return {@link FoundOffset.At} without a time, or another answer
   */
  public FoundOffset endOfEpoch(
      ServingCluster cluster, int brokerId, RequestedPartition asked, int epoch) {
    return switch (new LeaderPartitions(cluster, brokerId, directory.authorization()).find(asked)) {
      case PartitionLead.Elsewhere(PartitionUnavailable absence) -> new FoundOffset.Absent(absence);
      case PartitionLead.Here here when epoch < 0 || epoch > here.epoch() ->
          new FoundOffset.Nothing();
      case PartitionLead.Here here ->
          here.reader()
              .endOfEpoch(here.id().topicId(), here.id().partition(), epoch)
              .map(end -> at(end, epoch == here.epoch() ? epoch : end.epoch()))
              .orElseGet(FindOffsets::notNow);
    };
  }

  private static FoundOffset at(LeaderEpochCache.EpochEndOffset end, int epoch) {
    return new FoundOffset.At(end.endOffset(), -1, epoch);
  }
}
