package io.ottla.service.fetch.reader;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Reads records into answers. A batch near its partition's end is read and decoded once, and shared
 * by all readers that tail the partition. Sharing is safe, because committed batches never change,
 * unless compaction removes records of them. So what can be compacted is not shared: a reader would
 * get the value of a key whose deletion is already gone. A batch that was left in the middle is
 * kept for the reader that continues there. Batches further back have few readers and are not kept.
 * Thread-safe.
 */
public final class BatchReader {
  /**
   * The largest distance from the partition's end, in offsets, at which a reader tails the
   * partition.
   */
  private static final long TAIL_RECORDS = 4_096;

  private static final long SHARED_BYTES = 24L * 1024 * 1024;
  private static final long MOST_UNFINISHED = 1_000;
  private static final Duration UNFINISHED_KEPT = Duration.ofSeconds(30);

  private final AsyncCache<BatchStart, DecodedBatch> shared =
      Caffeine.newBuilder()
          .maximumWeight(SHARED_BYTES)
          .<BatchStart, DecodedBatch>weigher(
              (_, batch) -> (int) Math.min(Integer.MAX_VALUE, batch.memoryBytes()))
          .executor(Runnable::run)
          .buildAsync();

  /**
   * The batches that were left in the middle, kept for a short time and while there is memory to
   * spare. They are released in time even if nobody reads any more.
   */
  private final Cache<BatchStart, DecodedBatch> unfinished =
      Caffeine.newBuilder()
          .softValues()
          .maximumSize(MOST_UNFINISHED)
          .expireAfterWrite(UNFINISHED_KEPT)
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .build();

  /** The events that were read into answers. */
  private final TopicTraffic traffic = new TopicTraffic();

  /** The place at which reading of a batch begins. */
  private record BatchStart(UUID topicId, int partition, long offset) {
    BatchStart at(long otherOffset) {
      return new BatchStart(topicId, partition, otherOffset);
    }
  }

  /** The state of one read. One owner. */
  private final class ReadProgress {
    private final BatchStart start;
    private final long endOffset;
    private final RecordCollector collector;
    private final List<RecordRun> runs = new ArrayList<>();
    private long nextOffset;

    private ReadProgress(BatchStart start, long endOffset, RecordCollector collector) {
      this.start = start;
      this.endOffset = endOffset;
      this.collector = collector;
      this.nextOffset = start.offset();
    }

    /** Takes the records of the batch that fit. A batch that is left in the middle is kept. */
    void take(DecodedBatch batch) {
      int from = batch.indexOf(nextOffset);
      int to = collector.take(batch, from);
      if (to > from) {
        runs.add(new RecordRun(batch, from, to));
      }
      if (to < batch.records().size()) {
        nextOffset = batch.records().get(to).offset();
        unfinished.put(start.at(nextOffset), batch);
      } else {
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
    }

    /** Takes batches as long as the next one is already shared. */
    void takeShared() {
      Optional<DecodedBatch> batch = sharedAt(start.at(nextOffset));
      while (batch.isPresent() && batch.get().nextOffset() <= endOffset && !collector.isFull()) {
        take(batch.get());
        batch = sharedAt(start.at(nextOffset));
      }
    }

    /**
     * Returns the records taken so far. The partition may have grown since its end was looked up,
     * so the end offset is at least the next offset.
     */
    RecordRead taken() {
      return new RecordRead.Taken(runs, nextOffset, Math.max(endOffset, nextOffset));
    }
  }

  /** Returns the counts of the events that were read into answers, by topic. */
  public TopicTraffic traffic() {
    return traffic;
  }

  /**
   * Reads from {@code offset} on, at most as many records as the collector has room for.
   *
   * @param from the reader of the replica; a shared batch is used only if this replica has it, too
   * @throws CorruptBatchException if the batch is damaged
   * @throws IOException if the replica cannot answer now
   */
  public RecordRead read(
      PartitionReader from, UUID topicId, int partition, long offset, RecordCollector collector)
      throws IOException {
    long eventsBefore = collector.takenEvents();
    long bytesBefore = collector.takenBytes();
    RecordRead read = readUncounted(from, topicId, partition, offset, collector);
    long events = collector.takenEvents() - eventsBefore;
    if (events > 0) {
      traffic.add(topicId, events, collector.takenBytes() - bytesBefore);
    }
    return read;
  }

  private RecordRead readUncounted(
      PartitionReader from, UUID topicId, int partition, long offset, RecordCollector collector)
      throws IOException {
    Optional<Range> range = from.stableRange(topicId, partition);
    if (range.isEmpty()) {
      return new RecordRead.NoSuchPartition();
    }
    long endOffset = range.get().endOffset();
    // Only a position behind the real end is out of range.
    if (offset < range.get().startOffset()
        || (offset > endOffset
            && offset > from.range(topicId, partition).orElse(range.get()).endOffset())) {
      return new RecordRead.OutOfRange(range.get().startOffset(), endOffset);
    }
    ReadProgress reading =
        new ReadProgress(new BatchStart(topicId, partition, offset), endOffset, collector);
    if (offset >= endOffset) {
      return reading.taken();
    }
    boolean isSettled = offset >= from.compactableBelow(topicId, partition);
    DecodedBatch left = unfinished.asMap().remove(reading.start);
    if (left != null) {
      reading.take(left);
    } else if (isSettled) {
      reading.takeShared();
    }
    if (reading.nextOffset > offset || collector.isFull()) {
      return reading.taken();
    }
    boolean isTail = isSettled && endOffset - offset <= TAIL_RECORDS;
    return isTail ? tail(from, reading) : readAlone(from, reading);
  }

  private Optional<DecodedBatch> sharedAt(BatchStart place) {
    CompletableFuture<DecodedBatch> batch = shared.getIfPresent(place);
    return batch == null || !batch.isDone() || batch.isCompletedExceptionally()
        ? Optional.empty()
        : Optional.of(batch.join());
  }

  private void share(BatchStart place, DecodedBatch batch) {
    shared.asMap().putIfAbsent(place, CompletableFuture.completedFuture(batch));
  }

  /**
   * Reads a batch for all readers at the same place. One of them reads, and the others wait for the
   * batch.
   */
  private RecordRead tail(PartitionReader from, ReadProgress reading) throws IOException {
    CompletableFuture<DecodedBatch> mine = new CompletableFuture<>();
    CompletableFuture<DecodedBatch> others = shared.asMap().putIfAbsent(reading.start, mine);
    if (others != null) {
      // The other reader may use another replica or meet damage: then this one reads alone.
      others.exceptionally(_ -> null).join();
      reading.takeShared();
      return reading.runs.isEmpty() ? readAlone(from, reading) : reading.taken();
    }
    try {
      return readForAll(from, reading, mine);
    } finally {
      if (mine.cancel(false)) {
        shared.asMap().remove(reading.start, mine);
      }
    }
  }

  private RecordRead readForAll(
      PartitionReader from, ReadProgress reading, CompletableFuture<DecodedBatch> awaited)
      throws IOException {
    return read(
        from,
        reading,
        batch -> {
          if (!awaited.complete(batch)) {
            share(reading.start.at(batch.baseOffset()), batch);
          }
        });
  }

  private RecordRead readAlone(PartitionReader from, ReadProgress reading) throws IOException {
    return read(from, reading, _ -> {});
  }

  /** Receives each batch that was decoded. */
  @FunctionalInterface
  private interface Decoded {
    void batch(DecodedBatch batch);
  }

  private static RecordRead read(PartitionReader from, ReadProgress reading, Decoded decoded)
      throws IOException {
    BatchStart start = reading.start;
    return switch (from.read(
        start.topicId(), start.partition(), start.offset(), reading.collector.wantedBytes())) {
      case PartitionRead.Batches read -> {
        int readBytes = read.bytes().remaining();
        for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
          if (reading.collector.isFull()) {
            break;
          }
          DecodedBatch made = DecodedBatch.of(batch, readBytes);
          decoded.batch(made);
          reading.take(made);
        }
        yield reading.taken();
      }
      case PartitionRead.OutOfRange range ->
          new RecordRead.OutOfRange(range.startOffset(), range.endOffset());
      case PartitionRead.NoSuchPartition() -> new RecordRead.NoSuchPartition();
    };
  }

  /** The result of reading records. Immutable. */
  public sealed interface RecordRead {
    /**
     * Records that were read.
     *
     * @param runs consecutive runs, as many as there was room for. Empty at the end of the
     *     partition, and where all records were compacted away
     * @param nextOffset the offset at which the next read continues
     * @param endOffset the partition's next offset, an exclusive end
     */
    record Taken(List<RecordRun> runs, long nextOffset, long endOffset) implements RecordRead {}

    /** The offset is lower than the partition's start offset or higher than its end offset. */
    record OutOfRange(long startOffset, long endOffset) implements RecordRead {}

    /** The replica does not have the partition: it is not created yet, or it was deleted. */
    record NoSuchPartition() implements RecordRead {}
  }
}
