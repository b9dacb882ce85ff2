package io.ottla.service.search;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.Logs;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A {@link PartitionReader} over the partition logs of one topic, for testing readers without
 * brokers.
 */
public final class TestPartitionLogs implements PartitionReader, AutoCloseable {
  public static final UUID TOPIC = new UUID(1, 2);

  private final List<PartitionLog> logs = new ArrayList<>();

  public TestPartitionLogs(Path directory, int partitions, LogConfig config) throws IOException {
    for (int i = 0; i < partitions; i++) {
      logs.add(
          PartitionLog.create(
              new SystemDisk(), directory.resolve("t-" + i), config, new OpenFileCache(100)));
    }
  }

  public PartitionLog log(int partition) {
    return logs.get(partition);
  }

  List<SearchChunk.PartitionSource> sources() {
    List<SearchChunk.PartitionSource> sources = new ArrayList<>();
    for (int i = 0; i < logs.size(); i++) {
      sources.add(new SearchChunk.PartitionSource(this, TOPIC, i));
    }
    return sources;
  }

  @Override
  public PartitionRead read(
      UUID topicId, int partition, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    PartitionLog log = logs.get(partition);
    return switch (log.reader().read(offset, maxBytes, target)) {
      case ReadResult.Batches read -> new PartitionRead.Batches(read.bytes(), LogOffsets.of(log));
      case ReadResult.OutOfRange _ -> new PartitionRead.OutOfRange(LogOffsets.of(log));
    };
  }

  @Override
  public OffsetLookup offsetForTimestamp(UUID topicId, int partition, long timestampMs)
      throws IOException {
    OptionalLong found = Logs.offsetForTimestamp(logs.get(partition), timestampMs);
    return found.isPresent()
        ? new OffsetLookup.Found(found.getAsLong(), timestampMs, 0)
        : new OffsetLookup.NotFound(logs.get(partition).endOffset());
  }

  @Override
  public long sizeBytesFrom(UUID topicId, int partition, long offset) {
    throw new UnsupportedOperationException();
  }

  @Override
  public OffsetLookup offsetOfMaxTimestamp(UUID topicId, int partition) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Optional<LeaderEpochCache.EpochEndOffset> endOfEpoch(
      UUID topicId, int partition, int leaderEpoch) {
    throw new UnsupportedOperationException();
  }

  @Override
  public int epochBefore(UUID topicId, int partition, long offset) {
    PartitionLog log = logs.get(partition);
    return offset <= 0 || offset > log.endOffset() ? -1 : log.epochs().epochAt(offset - 1);
  }

  @Override
  public Optional<List<Long>> histogram(
      UUID topicId, int partition, List<Long> boundariesMs, int maxLookups) {
    throw new UnsupportedOperationException();
  }

  @Override
  public OptionalLong appendedByMs(UUID topicId, int partition, long offset) {
    throw new UnsupportedOperationException();
  }

  @Override
  public OptionalLong firstTimestampMs(UUID topicId, int partition, long fromOffset) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<SegmentSummary> segments(UUID topicId, int partition) {
    return logs.get(partition).segments();
  }

  @Override
  public Optional<CorruptOffsets> corruptRangeAt(UUID topicId, int partition, long offset) {
    return logs.get(partition).repair().knownCorruptRanges().stream()
        .filter(damage -> damage.startOffset() <= offset && offset < damage.nextOffset())
        .map(damage -> new CorruptOffsets(damage.startOffset(), damage.nextOffset()))
        .max(Comparator.comparingLong(CorruptOffsets::startOffset));
  }

  @Override
  public Optional<LogOffsets> offsets(UUID topicId, int partition) {
    return Optional.of(LogOffsets.of(logs.get(partition)));
  }

  @Override
  public long erasureCount(UUID topicId, int partition) {
    return 0;
  }

  @Override
  public long compactableBelow(UUID topicId, int partition) {
    return 0;
  }

  @Override
  public Optional<LogInfo> logInfo(UUID topicId, int partition) {
    PartitionLog log = logs.get(partition);
    return Optional.of(
        new LogInfo(
            LogOffsets.of(log), log.sizeBytes(), log.directory(), log.tiering().extent(), 0));
  }

  @Override
  public void close() throws IOException {
    for (PartitionLog log : logs) {
      log.close();
    }
  }
}
