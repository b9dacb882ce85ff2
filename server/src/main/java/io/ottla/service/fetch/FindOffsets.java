package io.ottla.service.fetch;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.service.fetch.LeaderPartitions.PartitionLocation;
import io.ottla.service.fetch.PartitionUnavailable.UnavailableReason;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.producer.KafkaProducerStates.LastWrite;
import io.ottla.state.transaction.OpenTransactions.FirstWrite;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BucketUnavailableException;
import io.ottla.storage.segment.LeaderEpochCache;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Serves the Kafka ListOffsets, OffsetForLeaderEpoch and DescribeProducers lookups. A lookup is
 * addressed to one broker, which serves only the partitions for which it is the leader.
 * Thread-safe.
 */
public final class FindOffsets {
  private final TopicResolver resolver;

  /** Creates the service with a resolver that is restricted to what the principal may describe. */
  public FindOffsets(TopicResolver resolver) {
    this.resolver = resolver;
  }

  /** Specifies the offset to look up. */
  public sealed interface OffsetSpec {
    /** The log start offset. */
    record Earliest() implements OffsetSpec {}

    /** The offset from which all records are on the broker's disk (KIP-405). */
    record EarliestLocal() implements OffsetSpec {}

    /** The last offloaded offset, if there is one (KIP-1005). */
    record LatestTiered() implements OffsetSpec {}

    /** The offset after the last offloaded one, if there is one (KIP-1023). */
    record EarliestPendingUpload() implements OffsetSpec {}

    /** The log end offset, or the last stable offset with {@code read_committed} isolation. */
    record Latest() implements OffsetSpec {}

    /** The first record with the largest timestamp (KIP-734). */
    record MaxTimestamp() implements OffsetSpec {}

    /** The first record whose timestamp is at or after this one, in epoch milliseconds. */
    record ForTimestamp(long timestampMs) implements OffsetSpec {}
  }

  /** The result of an offset lookup in one partition. */
  public sealed interface OffsetResult {
    /**
     * The offset that was found.
     *
     * @param timestampMs the timestamp of the record, or -1 if the lookup was not by timestamp
     * @param leaderEpoch the leader epoch in which the offset was appended, or the current epoch
     */
    record Found(long offset, long timestampMs, int leaderEpoch) implements OffsetResult {}

    /** The partition has no matching record or epoch. */
    record NotFound() implements OffsetResult {}

    /** The broker cannot serve the partition. */
    record Unavailable(PartitionUnavailable cause) implements OffsetResult {}

    /** A batch needed for the lookup is corrupt on all reachable replicas. */
    record Corrupt(String detail) implements OffsetResult {}
  }

  /** Looks up an offset. The broker must be the partition's leader. */
  public OffsetResult find(
      ServingCluster cluster, int brokerId, RequestedPartition requested, OffsetSpec spec) {
    return switch (new LeaderPartitions(cluster, brokerId, resolver.authorization())
        .locate(requested)) {
      case PartitionLocation.Unavailable(PartitionUnavailable unavailable) ->
          new OffsetResult.Unavailable(unavailable);
      case PartitionLocation.Local local -> find(local, requested, spec);
    };
  }

  private static OffsetResult find(
      PartitionLocation.Local local, RequestedPartition requested, OffsetSpec spec) {
    PartitionReader reader = local.reader();
    UUID topicId = local.id().topicId();
    int partition = local.id().partition();
    Optional<LogOffsets> offsets = reader.offsets(topicId, partition);
    if (offsets.isEmpty()) {
      return notLeader();
    }
    long readLimit = requested.readLimit(offsets.get());
    try {
      return switch (spec) {
        case OffsetSpec.Earliest() ->
            new OffsetResult.Found(offsets.get().logStartOffset(), -1, local.epoch());
        case OffsetSpec.EarliestLocal() ->
            new OffsetResult.Found(
                Math.max(
                    offsets.get().logStartOffset(), reader.remoteEndOffset(topicId, partition)),
                -1,
                local.epoch());
        case OffsetSpec.LatestTiered() -> relativeToRemoteEnd(local, -1);
        case OffsetSpec.EarliestPendingUpload() -> relativeToRemoteEnd(local, 0);
        case OffsetSpec.Latest() -> new OffsetResult.Found(readLimit, -1, local.epoch());
        case OffsetSpec.MaxTimestamp() ->
            toResult(reader.offsetOfMaxTimestamp(topicId, partition), readLimit);
        case OffsetSpec.ForTimestamp(long timestampMs) ->
            toResult(reader.offsetForTimestamp(topicId, partition, timestampMs), readLimit);
      };
    } catch (CorruptBatchException e) {
      return new OffsetResult.Corrupt(e.getMessage());
    } catch (BucketUnavailableException e) {
      return new OffsetResult.Unavailable(
          PartitionUnavailable.of(UnavailableReason.BUCKET_UNAVAILABLE));
    } catch (IOException e) {
      return notLeader();
    }
  }

  /**
   * A Kafka producer's state in a partition.
   *
   * @param transactionStartOffset the first offset of its open transaction in the partition; empty
   *     if there is none
   */
  public record ActiveProducer(LastWrite lastWrite, OptionalLong transactionStartOffset) {}

  /**
   * The producers of a partition.
   *
   * @param unavailable present if the broker cannot serve the partition, in which case the list is
   *     empty
   */
  public record ProducersResult(
      Optional<PartitionUnavailable> unavailable, List<ActiveProducer> producers) {}

  /**
   * Describes the active Kafka producers of a partition, as its leader or follower on the broker
   * knows them.
   */
  public ProducersResult describeProducers(
      ServingCluster cluster, int brokerId, RequestedPartition requested) {
    return switch (new LeaderPartitions(cluster, brokerId, resolver.authorization())
        .locate(requested)) {
      case PartitionLocation.Unavailable(PartitionUnavailable unavailable) ->
          (unavailable.reason() == UnavailableReason.NOT_LEADER
                  ? followerProducers(cluster, brokerId, requested)
                  : Optional.<ProducersResult>empty())
              .orElseGet(() -> new ProducersResult(Optional.of(unavailable), List.of()));
      case PartitionLocation.Local(PartitionId id, _, LeaderReplica leader, _, _) ->
          producersOf(leader, id);
    };
  }

  private static Optional<ProducersResult> followerProducers(
      ServingCluster cluster, int brokerId, RequestedPartition requested) {
    Topic topic = requested.topic().flatMap(name -> cluster.view().topic(name)).orElse(null);
    int partition = requested.partition();
    if (topic == null || !topic.hasPartition(partition)) {
      return Optional.empty();
    }
    return cluster
        .dataGroup(topic, partition)
        .localReplica(broker -> cluster.advertisedId(broker) == brokerId)
        .map(follower -> producersOf(follower, new PartitionId(topic.id(), partition)));
  }

  private static ProducersResult producersOf(LeaderReplica state, PartitionId id) {
    return new ProducersResult(
        Optional.empty(),
        state.partition(id.topicId(), id.partition()).stream()
            .flatMap(replica -> replica.lastWrites().stream())
            .map(lastWrite ->
                new ActiveProducer(
                    lastWrite, transactionStartOffset(state, id, lastWrite.producerId())))
            .toList());
  }

  private static OptionalLong transactionStartOffset(
      LeaderReplica leader, PartitionId id, long producerId) {
    return leader.transactions().openTransactions().find(producerId).stream()
        .flatMap(transaction -> transaction.writes().stream())
        .filter(write -> id.equals(new PartitionId(write.topicId(), write.partition())))
        .mapToLong(FirstWrite::offset)
        .min();
  }

  private static OffsetResult toResult(OffsetLookup lookup, long readLimit) {
    return switch (lookup) {
      case OffsetLookup.Found found when found.offset() >= readLimit -> new OffsetResult.NotFound();
      case OffsetLookup.Found(long offset, long timestampMs, int epoch) ->
          new OffsetResult.Found(offset, timestampMs, epoch);
      case OffsetLookup.NotFound(_) -> new OffsetResult.NotFound();
      case OffsetLookup.NoSuchPartition() -> notLeader();
    };
  }

  private static OffsetResult relativeToRemoteEnd(PartitionLocation.Local local, int distance) {
    long endOffset = local.reader().remoteEndOffset(local.id().topicId(), local.id().partition());
    return endOffset == 0
        ? new OffsetResult.NotFound()
        : new OffsetResult.Found(endOffset + distance, -1, local.epoch());
  }

  private static OffsetResult notLeader() {
    return new OffsetResult.Unavailable(PartitionUnavailable.of(UnavailableReason.NOT_LEADER));
  }

  /**
   * Looks up the end offset of a leader epoch (KIP-101). Finds the largest epoch up to {@code
   * epoch} that has records, and the offset after its last record. The current epoch ends at the
   * log end offset.
   *
   * @return on success, {@link OffsetResult.Found} without a timestamp; {@link
   *     OffsetResult.NotFound} if the epoch is negative or newer than the current one
   */
  public OffsetResult endOfEpoch(
      ServingCluster cluster, int brokerId, RequestedPartition requested, int epoch) {
    return switch (new LeaderPartitions(cluster, brokerId, resolver.authorization())
        .locate(requested)) {
      case PartitionLocation.Unavailable(PartitionUnavailable unavailable) ->
          new OffsetResult.Unavailable(unavailable);
      case PartitionLocation.Local local when epoch < 0 || epoch > local.epoch() ->
          new OffsetResult.NotFound();
      case PartitionLocation.Local local ->
          local
              .reader()
              .endOfEpoch(local.id().topicId(), local.id().partition(), epoch)
              .map(end -> epochEndResult(end, epoch == local.epoch() ? epoch : end.epoch()))
              .orElseGet(FindOffsets::notLeader);
    };
  }

  private static OffsetResult epochEndResult(LeaderEpochCache.EpochEndOffset end, int epoch) {
    return new OffsetResult.Found(end.endOffset(), -1, epoch);
  }
}
