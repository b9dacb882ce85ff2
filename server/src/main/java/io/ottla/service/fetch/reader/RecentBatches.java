package io.ottla.service.fetch.reader;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Caches the most recently decoded batches of each partition, for queue workers that each read a
 * few records of the same batch. Entries are softly referenced and expire after a short time.
 * Thread-safe.
 */
public final class RecentBatches {
  private static final int READ_BYTES = 32 * 1024;
  private static final long MAX_DECODED_BYTES = 512 * 1024;
  private static final int MAX_PARTITIONS = 100;

  /** The number of reads that a partition keeps unless its reader is scattered. */
  private static final int MIN_READS = 4;

  private static final int MAX_SCATTERED_READS = 256;

  /** The memory for the reads of all partitions, of which each may use a quarter. */
  private static final long MAX_CACHED_BYTES =
      Math.min(Runtime.getRuntime().maxMemory() / 8, 1 << 30);

  /** The latest reads of each partition, newest first. */
  private final Cache<CacheKey, List<Read>> cache =
      Caffeine.newBuilder()
          .softValues()
          .maximumWeight(MAX_CACHED_BYTES)
          .weigher((CacheKey _, List<Read> reads) -> weightOf(reads))
          .expireAfterWrite(Duration.ofSeconds(30))
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .build();

  /** Reads batches that are not cached, as {@link PartitionReader#read} does. */
  @FunctionalInterface
  public interface Source {
    PartitionRead read(PartitionId id, long offset, int maxBytes, ReadTarget target)
        throws IOException;
  }

  /** A restored or recovered cluster has the same partitions, but other events at some offsets. */
  private record CacheKey(UUID historyId, long lastErasureMs, PartitionId partition) {}

  /** Consecutive batches that cover the offsets {@code [baseOffset, nextOffset)}. */
  private record Read(
      long baseOffset, long nextOffset, long memoryBytes, List<DecodedBatch> batches) {}

  private static int weightOf(List<Read> reads) {
    long bytes = reads.stream().mapToLong(Read::memoryBytes).sum();
    return Math.clamp(bytes, Math.toIntExact(MAX_CACHED_BYTES / MAX_PARTITIONS), Integer.MAX_VALUE);
  }

  /**
   * Returns the batch that contains an offset, or the next batch if the offset is in a gap. May
   * block as {@link DecompressionBusyException#retry} does.
   *
   * @param lastErasureMs when an erasure by key was last completed; batches that were cached with
   *     another time are not used
   * @param isScattered whether the caller is likely to return to earlier batches, as the workers of
   *     a queue that is ordered by key do
   * @param target provides the buffer, of 32 KiB or one batch, unless the batch is cached
   * @return null if retention has deleted the offset
   * @throws IOException if the read fails or the replica does not have the offset yet
   */
  public @Nullable DecodedBatch batchAt(
      Source source,
      UUID historyId,
      long lastErasureMs,
      PartitionId id,
      long offset,
      boolean isScattered,
      ReadTarget target)
      throws IOException {
    var key = new CacheKey(historyId, lastErasureMs, id);
    for (Read read : cache.asMap().getOrDefault(key, List.of())) {
      if (read.baseOffset() <= offset && offset < read.nextOffset()) {
        for (DecodedBatch batch : read.batches()) {
          if (offset < batch.nextOffset()) {
            return batch;
          }
        }
      }
    }
    return DecompressionBusyException.retry(
            () -> Optional.ofNullable(readAndCache(source, key, offset, isScattered, target)))
        .orElse(null);
  }

  private @Nullable DecodedBatch readAndCache(
      Source source, CacheKey key, long offset, boolean isScattered, ReadTarget target)
      throws IOException {
    PartitionRead result = source.read(key.partition(), offset, READ_BYTES, target);
    if (result instanceof PartitionRead.OutOfRange range
        && offset < range.offsets().logStartOffset()) {
      return null;
    }
    if (!(result instanceof PartitionRead.Batches(ByteBuffer bytes, _)) || !bytes.hasRemaining()) {
      throw new IOException("this replica does not have offset " + offset);
    }
    List<DecodedBatch> batches = new ArrayList<>();
    long decodedBytes = 0;
    try {
      for (RecordBatch batch : RecordBatches.iterate(bytes)) {
        DecodedBatch decoded = DecodedBatch.of(batch, offset, batch.sizeBytes());
        batches.add(decoded);
        decodedBytes += decoded.memoryBytes();
        if (decodedBytes >= MAX_DECODED_BYTES || decoded.nextOffset() < batch.nextOffset()) {
          break;
        }
      }
    } catch (CorruptBatchException | DecompressionBusyException e) {
      // Only the first batch has been asked for.
      if (batches.isEmpty()) {
        throw e;
      }
    }
    Read read =
        new Read(
            batches.getFirst().baseOffset(), batches.getLast().nextOffset(), decodedBytes, batches);
    cache.asMap().merge(key, List.of(read), (older, _) -> prepend(read, older, isScattered));
    return batches.getFirst();
  }

  /**
   * Replaces the oldest read, unless a scattered reader had to go back and thus needs more of them.
   */
  private static List<Read> prepend(Read newest, List<Read> older, boolean isScattered) {
    boolean grows = isScattered && newest.baseOffset() < older.getFirst().baseOffset();
    int maxReads = grows ? MAX_SCATTERED_READS : Math.max(MIN_READS, older.size());
    List<Read> reads = new ArrayList<>(List.of(newest));
    long bytes = newest.memoryBytes();
    for (Read read : older) {
      bytes += read.memoryBytes();
      if (reads.size() == maxReads || bytes > MAX_CACHED_BYTES / 4) {
        break;
      }
      reads.add(read);
    }
    return reads;
  }
}
