package io.ottla.service.fetch;

import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.fetch.FetchBatches.FetchLimits;
import io.ottla.service.fetch.FetchBatches.FetchedPartition;
import io.ottla.service.fetch.FetchBatches.PartitionFetch;
import io.ottla.service.fetch.LeaderPartitions.PartitionLocation;
import io.ottla.service.fetch.PartitionUnavailable.UnavailableReason;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.ControlBatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.BucketUnavailableException;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the batches of one fetch response within its size limits. The first batch is included
 * regardless of its size, so that the client can always make progress (KIP-74). Single-use and not
 * thread-safe.
 */
final class BatchCollector {
  private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0).asReadOnlyBuffer();

  /** Maximum response size when no pooled buffer is available. */
  private static final int LOW_MEMORY_MAX_BYTES = 48 * 1024;

  /** Maximum time spent waiting for buffers and skipping empty batches. */
  private static final long BUFFER_TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();

  private final ReadBufferPool.BufferLease lease;
  private final TopicTraffic traffic;
  private final long deadlineNanos = System.nanoTime() + BUFFER_TIMEOUT_NANOS;
  private long remainingBytes;
  private boolean empty = true;
  private boolean lowMemory;
  private boolean hasPendingDownload;

  BatchCollector(FetchLimits limits, ReadBufferPool.BufferLease lease, TopicTraffic traffic) {
    this.lease = lease;
    this.traffic = traffic;
    this.remainingBytes = Math.clamp(limits.maxBytes(), 1, FetchBatches.MAX_BYTES);
  }

  List<FetchedPartition> collect(List<PartitionLocation> locations, List<PartitionFetch> requests)
      throws InterruptedException {
    List<FetchedPartition> results = new ArrayList<>(locations.size());
    for (int i = 0; i < locations.size(); i++) {
      results.add(
          switch (locations.get(i)) {
            case PartitionLocation.Unavailable(PartitionUnavailable unavailable) ->
                new FetchedPartition.Unavailable(unavailable);
            case PartitionLocation.Local local -> read(local, requests.get(i));
          });
    }
    return results;
  }

  /** Returns whether no batch was collected, but some are being downloaded from the bucket. */
  boolean awaitsDownload() {
    return empty && hasPendingDownload;
  }

  private FetchedPartition read(PartitionLocation.Local local, PartitionFetch request)
      throws InterruptedException {
    try {
      long offset = request.offset();
      while (true) {
        PartitionRead read = readOnce(local, offset, request.maxBytes());
        switch (read) {
          case PartitionRead.NoSuchPartition() -> {
            return notLeader();
          }
          case PartitionRead.OutOfRange(LogOffsets offsets) -> {
            return new FetchedPartition.OutOfRange(offsets);
          }
          case PartitionRead.Batches batches -> {
            CollectedBatches collected = CollectedBatches.of(batches.bytes(), offset);
            if (collected.recordCount > 0
                || collected.nextOffset >= request.partition().readLimit(batches.offsets())
                || collected.isEmpty()
                // The next read may have to wait for a download, and would lose this progress.
                || collected.nextOffset
                    < local.reader().remoteEndOffset(local.id().topicId(), local.id().partition())
                || System.nanoTime() - deadlineNanos > 0) {
              return addToResponse(local, collected, batches);
            }
            offset = collected.nextOffset; // skip batches emptied by compaction or aborts
          }
        }
      }
    } catch (CorruptBatchException e) {
      return new FetchedPartition.Corrupt(e.getMessage());
    } catch (BucketUnavailableException e) {
      return new FetchedPartition.Unavailable(
          PartitionUnavailable.of(UnavailableReason.BUCKET_UNAVAILABLE));
    } catch (IOException e) {
      return notLeader();
    }
  }

  private static FetchedPartition notLeader() {
    return new FetchedPartition.Unavailable(PartitionUnavailable.of(UnavailableReason.NOT_LEADER));
  }

  /**
   * Performs one read. Returns no batches if the response is full, no more memory is available, or
   * they are still being downloaded.
   */
  private PartitionRead readOnce(PartitionLocation.Local local, long offset, int maxBytes)
      throws IOException, InterruptedException {
    PartitionId id = local.id();
    int partitionLimitBytes = Math.clamp(maxBytes, 1, FetchBatches.MAX_PARTITION_BYTES);
    while (remainingBytes > 0) {
      try {
        int limitBytes = (int) Math.min(remainingBytes, partitionLimitBytes);
        return local
            .reader()
            .read(id.topicId(), id.partition(), offset, limitBytes, lease.withoutWaiting());
      } catch (ReadTarget.TargetFullException e) {
        acquireMemory(e.requiredBytes());
      } catch (BucketUnavailableException.DownloadPending e) {
        hasPendingDownload = true;
        break;
      }
    }
    return local
        .reader()
        .offsets(id.topicId(), id.partition())
        .<PartitionRead>map(offsets ->
            offsets.isValidPosition(offset)
                ? new PartitionRead.Batches(EMPTY_BUFFER, offsets)
                : new PartitionRead.OutOfRange(offsets))
        .orElseGet(PartitionRead.NoSuchPartition::new);
  }

  /**
   * Acquires memory for a read. Falls back to a small response if no pooled buffer becomes
   * available in time.
   */
  private void acquireMemory(int bytes) throws InterruptedException {
    if (lowMemory) {
      remainingBytes = lease.growFromReserve(bytes) ? remainingBytes : 0;
    } else if (!lease.grow(bytes, Math.max(0, deadlineNanos - System.nanoTime()))) {
      lowMemory = true;
      remainingBytes = empty ? Math.min(remainingBytes, LOW_MEMORY_MAX_BYTES) : 0;
    }
  }

  private FetchedPartition addToResponse(
      PartitionLocation.Local local, CollectedBatches collected, PartitionRead.Batches read) {
    PartitionId id = local.id();

    int bytes = collected.bytes.remaining();
    if (bytes > remainingBytes && !empty) {
      remainingBytes = 0;
      return new FetchedPartition.Batches(EMPTY_BUFFER, read.offsets(), false);
    }
    if (bytes > 0) {
      lease.retain();
      remainingBytes = Math.max(0, remainingBytes - bytes);
      empty = false;
      traffic.add(id.topicId(), collected.recordCount, bytes);
    }
    return new FetchedPartition.Batches(collected.bytes, read.offsets(), collected.hasZstd);
  }

  /**
   * The batches of one read that go into the response, which never has a batch without records.
   * Some clients cannot parse those, and others advance and commit by record, and would never get
   * past one. Batches that an abort or a compaction has emptied are therefore dropped, and a read
   * that has no others yields one {@link ControlBatch}.
   *
   * @param recordCount the number of records at or after the fetch offset
   * @param nextOffset the offset after the last batch
   */
  private record CollectedBatches(
      ByteBuffer bytes, long recordCount, long nextOffset, boolean hasZstd) {
    static CollectedBatches of(ByteBuffer buffer, long offset) {
      long recordCount = 0;
      long nextOffset = offset;
      RecordBatch lastBatch = null;
      boolean hasEmptyBatch = false;
      boolean hasZstd = false;
      for (RecordBatch batch : RecordBatches.iterate(buffer)) {
        recordCount += Math.min(batch.recordCount(), batch.nextOffset() - offset);
        lastBatch = batch;
        nextOffset = batch.nextOffset();
        hasEmptyBatch |= batch.recordCount() == 0;
        hasZstd |= batch.recordCount() > 0 && batch.compression() == Compression.ZSTD;
      }
      ByteBuffer bytes = buffer;
      if (recordCount == 0 && lastBatch != null) {
        bytes = ControlBatch.replacing(lastBatch);
      } else if (hasEmptyBatch) {
        bytes = BatchPatch.removeEmpty(buffer);
      }
      return new CollectedBatches(bytes, recordCount, nextOffset, hasZstd);
    }

    boolean isEmpty() {
      return !bytes.hasRemaining();
    }
  }
}
