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
 * The batches that were last decoded in each partition, for workers that each read a few records of
 * the same batch. They are kept for a short time, and while there is memory to spare. Thread-safe.
 */
public final class RecentBatches {
  private static final int READ_BYTES = 32 * 1024;
  private static final long DECODED_BYTES = 512 * 1024;
  private static final int READS_KEPT = 4;

  /** The batches of the last reads, the newest read first. */
  private final Cache<PartitionId, List<List<DecodedBatch>>> recent =
      Caffeine.newBuilder()
          .softValues()
          .maximumSize(100)
          .expireAfterWrite(Duration.ofSeconds(30))
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .build();

  /** Returns the batch that has an offset, or the next batch; null if retention has removed it. */
  public @Nullable DecodedBatch at(PartitionReader from, PartitionId id, long offset)
      throws IOException {
    List<List<DecodedBatch>> reads = recent.asMap().getOrDefault(id, List.of());
    for (List<DecodedBatch> read : reads) {
      for (DecodedBatch batch : read) {
        if (batch.baseOffset() <= offset && offset < batch.nextOffset()) {
          return batch;
        }
      }
    }
    PartitionRead found = from.read(id.topicId(), id.partition(), offset, READ_BYTES);
    if (found instanceof PartitionRead.OutOfRange range && offset < range.startOffset()) {
      return null;
    }
    if (!(found instanceof PartitionRead.Batches(ByteBuffer bytes, _, _))
        || !bytes.hasRemaining()) {
      throw new IOException("this replica does not have offset " + offset);
    }
    List<DecodedBatch> read = new ArrayList<>();
    long decodedBytes = 0;
    for (RecordBatch batch : RecordBatches.iterate(bytes)) {
      if (decodedBytes < DECODED_BYTES) {
        read.add(DecodedBatch.of(batch, batch.sizeBytes()));
        decodedBytes += read.getLast().memoryBytes();
      }
    }
    recent.put(id, Stream.concat(Stream.of(read), reads.stream()).limit(READS_KEPT).toList());
    return read.getFirst();
  }
}
