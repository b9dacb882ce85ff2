package io.ottla.service.fetch.reader;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.ottla.cluster.api.Candidates;
import io.ottla.cluster.api.Candidates.Range;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and decodes records for responses, using two caches. Thread-safe.
 *
 * <p>A batch near the end of its partition is read and decoded once, and shared by all readers that
 * tail the partition. This is safe because committed batches change only through compaction, and
 * through erasure, which changes the keys of both caches. Batches eligible for compaction bypass
 * this cache, since a reader could otherwise see the value of a key whose tombstone has already
 * been removed.
 *
 * <p>A partially consumed batch is kept for the reader that resumes in it. Other older batches have
 * few readers and are not cached.
 *
 * <p>Invariant: a read that waits for memory holds no batch. It reads the batch again afterwards.
 */
public final class BatchReader {
  /**
   * Maximum distance from the end of a partition, in offsets, at which a read populates the tail
   * cache.
   */
  public static final long MAX_TAIL_DISTANCE = 4_096;

  private static final long TAIL_CACHE_BYTES = CacheBudget.TAIL_BATCHES.bytes();
  private static final long PARTIAL_BATCHES_BYTES = Runtime.getRuntime().maxMemory() / 8;
  private static final Duration PARTIAL_BATCH_TTL = Duration.ofSeconds(30);

  private final AsyncCache<CacheKey, DecodedBatch> tailCache =
      Caffeine.newBuilder()
          .maximumWeight(TAIL_CACHE_BYTES)
          .weigher((CacheKey _, DecodedBatch batch) -> weightOf(batch))
          .executor(Runnable::run)
          .buildAsync();

  /**
   * Partially consumed batches, keyed by their first unread offset. They are softly referenced, and
   * a scheduler expires them even if there are no further reads.
   */
  private final Cache<CacheKey, DecodedBatch> partialBatches =
      Caffeine.newBuilder()
          .softValues()
          .maximumWeight(PARTIAL_BATCHES_BYTES)
          .weigher((CacheKey _, DecodedBatch batch) -> weightOf(batch))
          .expireAfterWrite(PARTIAL_BATCH_TTL)
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .build();

  /** Counts the events returned to clients. */
  private final TopicTraffic traffic = new TopicTraffic();

  private final FilteredScans scans;

  /** Creates a reader whose scans have the given limits. */
  public BatchReader(FilteredScans scans) {
    this.scans = scans;
  }

  /**
   * The partition and offset at which a read of a cached batch starts. It includes the cluster's
   * history, because a restored or recovered one has other events at some offsets.
   *
   * @param erasureCount see {@link PartitionReader#erasureCount}
   */
  private record CacheKey(
      UUID historyId, UUID topicId, int partition, long erasureCount, long offset) {
    CacheKey withOffset(long otherOffset) {
      return new CacheKey(historyId, topicId, partition, erasureCount, otherOffset);
    }
  }

  private static int weightOf(DecodedBatch batch) {
    return (int) Math.min(Integer.MAX_VALUE, batch.memoryBytes());
  }

  /** The state of one read. Not thread-safe. */
  private final class ReadProgress {
    /** Where the current attempt has started. */
    private CacheKey start;

    private final RecordCollector collector;
    private final List<RecordRun> runs = new ArrayList<>();
    private LogOffsets offsets;
    private long nextOffset;

    private ReadProgress(CacheKey start, LogOffsets offsets, RecordCollector collector) {
      this.start = start;
      this.offsets = offsets;
      this.collector = collector;
      this.nextOffset = start.offset();
    }

    /**
     * Collects as many of the batch's records as fit, and caches the batch if some remain.
     *
     * @param readBytes the size of the read buffer that the caller holds
     */
    void collect(DecodedBatch batch, int readBytes) {
      if (!collector.tryHold(batch, readBytes)) {
        return;
      }
      int toIndex = collector.collect(batch, batch.indexOf(nextOffset), runs);
      if (toIndex < batch.records().size()) {
        nextOffset = batch.records().get(toIndex).offset();
        partialBatches.put(start.withOffset(nextOffset), batch);
      } else {
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
    }

    /** Collects as many of the candidates below an offset as fit. */
    void collect(CandidateRecords candidates, long endOffset) {
      List<StoredRecord> records = candidates.between(nextOffset, endOffset);
      int toIndex = collector.collectCopies(records, 0, runs);
      nextOffset =
          toIndex < records.size()
              ? records.get(toIndex).offset()
              : Math.min(candidates.toOffset(), endOffset);
    }

    /**
     * Collects consecutive batches from the tail cache, until a miss or until the response is full.
     */
    void collectCached() {
      Optional<DecodedBatch> batch = cachedBatch(start.withOffset(nextOffset));
      while (batch.isPresent()
          && batch.get().nextOffset() <= offsets.lastStableOffset()
          && !collector.isFull()) {
        collect(batch.get(), 0);
        batch = cachedBatch(start.withOffset(nextOffset));
      }
    }

    /** Returns whether the read has advanced, or cannot because the response is full. */
    boolean isDone() {
      return nextOffset > start.offset() || collector.isFull();
    }

    /** Returns the records collected so far. */
    RecordRead toResult() {
      return new RecordRead.Records(runs, nextOffset, offsets);
    }
  }

  /** Returns the per-topic counters of events returned to clients. */
  public TopicTraffic traffic() {
    return traffic;
  }

  /** Returns the state that all filtered reads share. */
  public FilteredScans scans() {
    return scans;
  }

  /**
   * Reads records starting at {@code offset}, up to the collector's limits and the last stable
   * offset.
   *
   * @param reader the replica to read; a batch from the tail cache is used only if this replica
   *     also has it
   * @throws CorruptBatchException if a batch is corrupt
   * @throws IOException if the replica is unavailable
   */
  public RecordRead read(
      PartitionReader reader,
      UUID historyId,
      UUID topicId,
      int partition,
      long offset,
      RecordCollector collector)
      throws IOException {
    long eventsBefore = collector.collectedEvents();
    long bytesBefore = collector.collectedBytes();
    RecordRead read = readUncounted(reader, historyId, topicId, partition, offset, collector);
    long events = collector.collectedEvents() - eventsBefore;
    if (events > 0) {
      traffic.add(topicId, events, collector.collectedBytes() - bytesBefore);
    }
    return read;
  }

  /** Like {@link #read}, but for records that are not returned to a client. */
  public RecordRead readUncounted(
      PartitionReader reader,
      UUID historyId,
      UUID topicId,
      int partition,
      long offset,
      RecordCollector collector)
      throws IOException {
    LogOffsets offsets = reader.offsets(topicId, partition).orElse(null);
    if (offsets == null) {
      return new RecordRead.NoSuchPartition();
    }
    if (!offsets.isValidPosition(offset)) {
      return new RecordRead.OutOfRange(offsets);
    }
    var start =
        new CacheKey(
            historyId, topicId, partition, reader.erasureCount(topicId, partition), offset);
    ReadProgress progress = new ReadProgress(start, offsets, collector);
    if (offset >= offsets.lastStableOffset()) {
      return progress.toResult();
    }
    boolean isCacheable = offset >= reader.compactableBelow(topicId, partition);
    RecordRead read;
    do {
      read = readOnce(reader, progress, isCacheable);
      progress.start = progress.start.withOffset(progress.nextOffset);
    } while (collector.awaitMemory());
    return read;
  }

  private RecordRead readOnce(PartitionReader reader, ReadProgress progress, boolean isCacheable)
      throws IOException {
    RecordCollector collector = progress.collector;
    FilteredScan scan = collector.scan();
    if (scan != null) {
      scan.resume(progress.start.topicId());
    }
    try {
      return DecompressionBusyException.retry(() ->
          scan == null
              ? readThroughCache(reader, progress, isCacheable)
              : readFiltered(reader, progress, isCacheable));
    } catch (DecompressionBusyException e) {
      collector.stop(RecordCollector.toError(e));
      return progress.toResult();
    } finally {
      collector.endRead();
      if (scan != null) {
        scan.pause();
      }
    }
  }

  /**
   * A filtered read keeps its batches while it waits for a processor, so it needs a permit unless
   * they are shared.
   */
  private RecordRead readFiltered(
      PartitionReader reader, ReadProgress progress, boolean isCacheable) throws IOException {
    if (isCacheable) {
      progress.collectCached();
    }
    if (progress.isDone()) {
      return progress.toResult();
    }
    try (var _ = scans.logReadPermits().acquire()) {
      return readIndexed(reader, progress)
          ? progress.toResult()
          : readThroughCache(reader, progress, isCacheable);
    }
  }

  /**
   * Collects from the offsets that the key index selects, for as long as it covers them.
   *
   * @return false if it has not advanced, so that the next batches must be scanned
   */
  private static boolean readIndexed(PartitionReader reader, ReadProgress progress)
      throws IOException {
    RecordCollector collector = progress.collector;
    FilteredScan scan = Objects.requireNonNull(collector.scan());
    var partition = new PartitionId(progress.start.topicId(), progress.start.partition());
    Candidates candidates = scan.candidates(partition).orElse(null);
    long endOffset = Math.min(progress.offsets.lastStableOffset(), collector.endOffset());
    try {
      while (candidates != null && progress.nextOffset < endOffset && !collector.isFull()) {
        scan.throttle().release();
        Range range = candidates.first(reader, progress.nextOffset, endOffset);
        if (!range.isIndexed()) {
          break;
        }
        progress.nextOffset = range.fromOffset();
        if (!range.isEmpty()) {
          Optional<CandidateRecords> read =
              CandidateRecords.read(reader, partition, range, scan.keys());
          if (read.isEmpty()) {
            break;
          }
          progress.collect(read.get(), endOffset);
        }
        scan.onSkipped(0);
      }
    } catch (IOException e) {
      // Return the records so far. The next read starts with the offset that has failed.
      if (!progress.isDone()) {
        throw e;
      }
    }
    return progress.isDone();
  }

  /**
   * Like {@link CandidateRecords#read} with the keys of a scan, but uses the tail cache if it has a
   * batch that starts where the range does.
   */
  public Optional<CandidateRecords> readCandidates(
      PartitionReader reader, UUID historyId, PartitionId id, Range range, FilteredScan scan)
      throws IOException {
    long offset = range.fromOffset();
    Optional<DecodedBatch> cached =
        offset < reader.compactableBelow(id.topicId(), id.partition())
            ? Optional.empty()
            : cachedBatch(
                new CacheKey(
                    historyId,
                    id.topicId(),
                    id.partition(),
                    reader.erasureCount(id.topicId(), id.partition()),
                    offset));
    return cached.isPresent()
        ? cached.map(batch -> CandidateRecords.of(batch, scan.keys()))
        : CandidateRecords.read(reader, id, range, scan.keys());
  }

  private RecordRead readThroughCache(
      PartitionReader reader, ReadProgress progress, boolean isCacheable) throws IOException {
    LogOffsets offsets = progress.offsets;
    DecodedBatch partialBatch = partialBatches.asMap().remove(progress.start);
    if (partialBatch != null && partialBatch.nextOffset() <= offsets.lastStableOffset()) {
      progress.collect(partialBatch, 0);
    } else if (isCacheable) {
      progress.collectCached();
    }
    if (progress.isDone()) {
      return progress.toResult();
    }
    boolean isTail = isCacheable && offsets.lag(progress.nextOffset) <= MAX_TAIL_DISTANCE;
    return isTail ? readTail(reader, progress) : readUncached(reader, progress);
  }

  private Optional<DecodedBatch> cachedBatch(CacheKey key) {
    CompletableFuture<DecodedBatch> batch = tailCache.getIfPresent(key);
    return batch == null || !batch.isDone() || batch.isCompletedExceptionally()
        ? Optional.empty()
        : Optional.of(batch.join());
  }

  private void addToCache(CacheKey key, DecodedBatch batch) {
    tailCache.asMap().putIfAbsent(key, CompletableFuture.completedFuture(batch));
  }

  /**
   * Reads through the tail cache. Concurrent reads at the same offset are coalesced: one loads the
   * batch while the others wait.
   */
  private RecordRead readTail(PartitionReader reader, ReadProgress progress) throws IOException {
    CompletableFuture<DecodedBatch> newLoad = new CompletableFuture<>();
    CompletableFuture<DecodedBatch> existingLoad =
        tailCache.asMap().putIfAbsent(progress.start, newLoad);
    if (existingLoad != null) {
      // The other load may fail or use a different replica. If it yields nothing usable, read
      // directly.
      existingLoad.exceptionally(_ -> null).join();
      progress.collectCached();
      return progress.isDone() ? progress.toResult() : readUncached(reader, progress);
    }
    try {
      return readAndCache(reader, progress, newLoad);
    } finally {
      if (newLoad.cancel(false)) {
        tailCache.asMap().remove(progress.start, newLoad);
      }
    }
  }

  private RecordRead readAndCache(
      PartitionReader reader, ReadProgress progress, CompletableFuture<DecodedBatch> load)
      throws IOException {
    return readAndDecode(
        reader,
        progress,
        batch -> {
          if (!load.complete(batch)) {
            addToCache(progress.start.withOffset(batch.baseOffset()), batch);
          }
        });
  }

  private RecordRead readUncached(PartitionReader reader, ReadProgress progress)
      throws IOException {
    return readAndDecode(reader, progress, _ -> {});
  }

  /** Callback for each decoded batch. */
  @FunctionalInterface
  private interface DecodeListener {
    void onDecoded(DecodedBatch batch);
  }

  private static RecordRead readAndDecode(
      PartitionReader reader, ReadProgress progress, DecodeListener listener) throws IOException {
    CacheKey start = progress.start;
    return switch (progress.collector.read(
        reader, start.topicId(), start.partition(), start.offset())) {
      case null -> progress.toResult();
      case PartitionRead.Batches read -> {
        progress.offsets = read.offsets(); // The partition may have grown.
        int readBytes = read.bytes().remaining();
        try {
          for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
            while (progress.nextOffset < batch.nextOffset() && !progress.collector.isFull()) {
              DecodedBatch decoded = DecodedBatch.of(batch, progress.nextOffset, readBytes);
              listener.onDecoded(decoded);
              progress.collect(decoded, readBytes);
            }
            if (progress.collector.isFull()) {
              break;
            }
          }
        } catch (CorruptBatchException | DecompressionBusyException e) {
          // Return the records before this batch. The next read starts with it.
          if (!progress.isDone()) {
            throw e;
          }
        }
        yield progress.toResult();
      }
      case PartitionRead.OutOfRange range -> new RecordRead.OutOfRange(range.offsets());
      case PartitionRead.NoSuchPartition() -> new RecordRead.NoSuchPartition();
    };
  }

  /** The result of reading records. Immutable. */
  public sealed interface RecordRead {
    /**
     * The records that were read.
     *
     * @param runs consecutive runs of records, up to the collector's limits. Empty at the end of
     *     the partition, or if compaction or the filter removed all records in the range
     * @param nextOffset the offset for the next read
     * @param offsets the partition's offsets
     */
    record Records(List<RecordRun> runs, long nextOffset, LogOffsets offsets)
        implements RecordRead {}

    /** The offset is lower than the partition's start offset or higher than its end offset. */
    record OutOfRange(LogOffsets offsets) implements RecordRead {}

    /** The replica does not have the partition, which was deleted or has not been created yet. */
    record NoSuchPartition() implements RecordRead {}
  }
}
