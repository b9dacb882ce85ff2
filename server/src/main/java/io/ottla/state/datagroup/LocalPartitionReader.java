package io.ottla.state.datagroup;

import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.SegmentSource;
import io.ottla.storage.log.LogReader;
import io.ottla.storage.log.LogTimestamps;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.BucketUnavailableException;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.storage.segment.TimestampAndOffset;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Reads the partitions of a replica in this process. Thread-safe. */
final class LocalPartitionReader implements PartitionReader, SegmentSource {
  private final DataGroupStateMachine stateMachine;
  private final boolean readCommitted;

  LocalPartitionReader(DataGroupStateMachine stateMachine, boolean readCommitted) {
    this.readCommitted = readCommitted;
    this.stateMachine = stateMachine;
  }

  @Override
  public PartitionRead read(
      UUID topicId, int partition, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    if (replica == null) {
      return new PartitionRead.NoSuchPartition();
    }
    long readableFrom = stateMachine.erasures().readableFrom(replica.id());
    if (offset < readableFrom && offset >= replica.startOffset()) {
      throw new BucketUnavailableException.ErasurePending(readableFrom);
    }
    try {
      LogReader log = replica.log().reader();
      return switch (readCommitted
          ? log.readCommitted(offset, maxBytes, target)
          : log.read(offset, maxBytes, target)) {
        case ReadResult.Batches batches ->
            new PartitionRead.Batches(batches.bytes(), replica.offsets());
        case ReadResult.OutOfRange _ -> new PartitionRead.OutOfRange(replica.offsets());
      };
    } catch (IOException e) {
      if (replica.isDropped()) {
        return new PartitionRead.NoSuchPartition();
      }
      throw e;
    }
  }

  @Override
  public long sizeBytesFrom(UUID topicId, int partition, long offset) throws IOException {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    try {
      return replica == null ? 0 : replica.log().reader().sizeBytesFrom(offset);
    } catch (IOException e) {
      if (replica.isDropped()) {
        return 0;
      }
      throw e;
    }
  }

  @Override
  public Optional<LeaderEpochCache.EpochEndOffset> endOfEpoch(
      UUID topicId, int partition, int leaderEpoch) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null
        ? Optional.empty()
        : Optional.of(replica.log().epochs().endOffsetFor(leaderEpoch, replica.endOffset()));
  }

  @Override
  public int epochBefore(UUID topicId, int partition, long offset) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null || offset <= 0 || offset > replica.endOffset()
        ? -1
        : replica.log().epochs().epochAt(offset - 1);
  }

  @Override
  public OffsetLookup offsetForTimestamp(UUID topicId, int partition, long timestampMs)
      throws IOException {
    return lookUpOffset(
        topicId, partition, timestamps -> timestamps.findFirstAtOrAfter(timestampMs));
  }

  @Override
  public OffsetLookup offsetOfMaxTimestamp(UUID topicId, int partition) throws IOException {
    return lookUpOffset(topicId, partition, LogTimestamps::findMaxTimestamp);
  }

  /** Finds a record by timestamp. */
  @FunctionalInterface
  private interface TimestampLookup {
    Optional<TimestampAndOffset> find(LogTimestamps timestamps) throws IOException;
  }

  private OffsetLookup lookUpOffset(UUID topicId, int partition, TimestampLookup lookup)
      throws IOException {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    if (replica == null) {
      return new OffsetLookup.NoSuchPartition();
    }
    try {
      long endOffset = replica.endOffset();
      Optional<TimestampAndOffset> found = lookup.find(replica.log().timestamps());
      if (found.isEmpty()) {
        return new OffsetLookup.NotFound(endOffset);
      }
      long offset = found.get().offset();
      return new OffsetLookup.Found(
          offset, found.get().timestampMs(), replica.log().epochs().epochAt(offset));
    } catch (IOException e) {
      if (replica.isDropped()) {
        return new OffsetLookup.NoSuchPartition();
      }
      throw e;
    }
  }

  @Override
  public Optional<List<Long>> histogram(
      UUID topicId, int partition, List<Long> boundariesMs, int maxLookups) throws IOException {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null
        ? Optional.empty()
        : Optional.of(replica.log().timestamps().histogram(boundariesMs, maxLookups));
  }

  @Override
  public OptionalLong firstTimestampMs(UUID topicId, int partition, long fromOffset)
      throws IOException {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null
        ? OptionalLong.empty()
        : replica.log().timestamps().firstTimestampMs(fromOffset);
  }

  @Override
  public OptionalLong appendedByMs(UUID topicId, int partition, long offset) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null
        ? OptionalLong.empty()
        : replica.log().appendTimes().appendedByMs(offset);
  }

  @Override
  public Optional<ByteBuffer> batchAt(UUID topicId, int partition, BatchPosition position)
      throws IOException {
    PartitionReplica replica = stateMachine.log(new PartitionId(topicId, partition)).orElse(null);
    return replica == null ? Optional.empty() : replica.log().repair().batchAt(position);
  }

  @Override
  public List<SegmentSummary> segments(UUID topicId, int partition) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null ? List.of() : replica.segments();
  }

  @Override
  public List<SegmentSummary> segmentsInRange(
      UUID topicId, int partition, long firstOffset, long lastOffset) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null ? List.of() : replica.log().segments(firstOffset, lastOffset);
  }

  @Override
  public Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
      throws IOException {
    PartitionReplica replica = stateMachine.log(new PartitionId(topicId, partition)).orElse(null);
    return replica == null ? Optional.empty() : replica.repair().digest(upTo);
  }

  @Override
  public Optional<String> stateDigest(long checkId) throws IOException {
    return stateMachine.stateDigests().find(checkId);
  }

  @Override
  public Optional<CorruptOffsets> corruptRangeAt(UUID topicId, int partition, long offset) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null
        ? Optional.empty()
        : replica.repair().knownCorruptRanges().stream()
            .filter(corrupt -> corrupt.startOffset() <= offset && offset < corrupt.nextOffset())
            .map(corrupt -> new CorruptOffsets(corrupt.startOffset(), corrupt.nextOffset()))
            .max(Comparator.comparingLong(CorruptOffsets::startOffset));
  }

  @Override
  public Optional<LogOffsets> offsets(UUID topicId, int partition) {
    return stateMachine.partition(topicId, partition).map(PartitionReplica::offsets);
  }

  @Override
  public long compactableBelow(UUID topicId, int partition) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null ? 0 : replica.compactableBelow();
  }

  @Override
  public long erasureCount(UUID topicId, int partition) {
    return stateMachine.erasures().erasureCount(new PartitionId(topicId, partition));
  }

  @Override
  public Optional<LogInfo> logInfo(UUID topicId, int partition) {
    PartitionReplica replica = stateMachine.find(topicId, partition);
    return replica == null
        ? Optional.empty()
        : Optional.of(
            new LogInfo(
                replica.offsets(),
                replica.sizeBytes(),
                stateMachine.directories().relativePath(replica.directoryName()),
                replica.remoteExtent(),
                stateMachine.eventIds().logs().sizeBytes(replica.id())));
  }

  @Override
  public Optional<Layout> layout(UUID topicId, int partition) {
    return stateMachine
        .log(new PartitionId(topicId, partition))
        .map(replica -> {
          LogOffsets offsets = replica.offsets();
          return new Layout(
              stateMachine.directories().relativePath(replica.directoryName()).toString(),
              offsets.logStartOffset(),
              offsets.logEndOffset(),
              replica.segments());
        });
  }
}
