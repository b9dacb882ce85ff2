package io.ottla.service.fetch.reader;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches the most recently decoded batches of each partition, for queue workers that each read a
 * few records of the same batch. Entries are softly referenced and expire after a short time.
 * Thread-safe.
 */
public final class RecentBatches {
  private static final int READ_BYTES = 32 * 1024;
  private static final long MAX_DECODED_BYTES = 512 * 1024;
  private static final int CACHED_READS_PER_PARTITION = 4;

  /** The batches of each partition's latest reads, newest read first. */
  private final Cache<PartitionId, List<List<DecodedBatch>>> cache =
      Caffeine.newBuilder()
          .softValues()
          .maximumSize(100)
          .expireAfterWrite(Duration.ofSeconds(30))
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .build();

  /**
   * Returns the batch that contains an offset, or the next batch if the offset is in a gap.
   *
   * @return null if retention has deleted the offset
   * @throws IOException if the read fails or the replica does not have the offset yet
   */
  public @Nullable DecodedBatch batchAt(PartitionReader reader, PartitionId id, long offset)
      throws IOException {
    List<List<DecodedBatch>> cachedReads = cache.asMap().getOrDefault(id, List.of());
    for (List<DecodedBatch> batches : cachedReads) {
      for (DecodedBatch batch : batches) {
        if (batch.baseOffset() <= offset && offset < batch.nextOffset()) {
          return batch;
        }
      }
    }
    PartitionRead result = reader.read(id.topicId(), id.partition(), offset, READ_BYTES);
    if (result instanceof PartitionRead.OutOfRange range
        && offset < range.offsets().logStartOffset()) {
      return null;
    }
    if (!(result instanceof PartitionRead.Batches(ByteBuffer bytes, _)) || !bytes.hasRemaining()) {
      throw new IOException("this replica does not have offset " + offset);
    }
    List<DecodedBatch> batches = new ArrayList<>();
    long decodedBytes = 0;
    for (RecordBatch batch : RecordBatches.iterate(bytes)) {
      if (decodedBytes < MAX_DECODED_BYTES) {
        batches.add(DecodedBatch.of(batch, batch.sizeBytes()));
        decodedBytes += batches.getLast().memoryBytes();
      }
    }
    cache.put(
        id,
        Stream.concat(Stream.of(batches), cachedReads.stream())
            .limit(CACHED_READS_PER_PARTITION)
            .toList());
    return batches.getFirst();
  }
}
