package io.ottla.service.fetch;

import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.fetch.FetchBatches.FetchLimits;
import io.ottla.service.fetch.FetchBatches.FetchedPartition;
import io.ottla.service.fetch.FetchBatches.WantedBatches;
import io.ottla.service.fetch.LeaderPartitions.PartitionLead;
import io.ottla.service.fetch.PartitionUnavailable.AbsenceReason;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the batches for one answer and keeps to its limits. The first batch is taken whatever its
 * size, so that a client always gets on. Has one owner and is used once.
 */
final class BatchCollector {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0).asReadOnlyBuffer();

  /** The most bytes of an answer for which there was no buffer. */
  private static final int SCARCE_BYTES = 48 * 1024;

  /** The longest wait for a buffer. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(1).toNanos();

  private final ReadBuffers.BufferLease lease;
  private final TopicTraffic traffic;
  private final long deadlineNanos = System.nanoTime() + PATIENCE_NANOS;
  private long leftBytes;
  private boolean empty = true;
  private boolean scarce;

  BatchCollector(FetchLimits limits, ReadBuffers.BufferLease lease, TopicTraffic traffic) {
    this.lease = lease;
    this.traffic = traffic;
    this.leftBytes = Math.clamp(limits.maxBytes(), 1, FetchBatches.MOST_BYTES);
  }

  List<FetchedPartition> collect(List<PartitionLead> places, List<WantedBatches> wanted)
      throws InterruptedException {
    List<FetchedPartition> found = new ArrayList<>(places.size());
    for (int i = 0; i < places.size(); i++) {
      found.add(
          switch (places.get(i)) {
            case PartitionLead.Elsewhere(PartitionUnavailable absence) ->
                new FetchedPartition.Absent(absence);
            case PartitionLead.Here here -> read(here, wanted.get(i));
          });
    }
    return found;
  }

  private FetchedPartition read(PartitionLead.Here here, WantedBatches wanted)
      throws InterruptedException {
    try {
      long offset = wanted.offset();
      while (true) {
        PartitionRead read = readOnce(here, offset, wanted.maxBytes());
        switch (read) {
          case PartitionRead.NoSuchPartition() -> {
            return notNow();
          }
          case PartitionRead.OutOfRange(long startOffset, long endOffset) -> {
            return new FetchedPartition.OutOfRange(startOffset, endOffset);
          }
          case PartitionRead.Batches batches -> {
            CollectedBatches part = CollectedBatches.of(batches.bytes(), offset);
            if (part.events > 0
                || part.nextOffset >= batches.endOffset()
                || part.isEmpty()
                || System.nanoTime() - deadlineNanos > 0) {
              return take(here, part, batches);
            }
            offset = part.nextOffset; // compacted or aborted: only batches without records
          }
        }
      }
    } catch (CorruptBatchException e) {
      return new FetchedPartition.Damaged(e.getMessage());
    } catch (IOException e) {
      return notNow();
    }
  }

  private static FetchedPartition notNow() {
    return new FetchedPartition.Absent(PartitionUnavailable.of(AbsenceReason.NOT_LEADER));
  }

  /** Reads once. Reads nothing if the answer is full, or if there is no memory for more. */
  private PartitionRead readOnce(PartitionLead.Here here, long offset, int maxBytes)
      throws IOException, InterruptedException {
    PartitionId id = here.id();
    int mostBytes = Math.clamp(maxBytes, 1, FetchBatches.MOST_PARTITION_BYTES);
    while (leftBytes > 0) {
      try {
        int most = (int) Math.min(leftBytes, mostBytes);
        return here.reader().read(id.topicId(), id.partition(), offset, most, lease);
      } catch (ReadTarget.TargetFullException e) {
        makeRoom(e.requiredBytes());
      }
    }
    return here.reader()
        .range(id.topicId(), id.partition())
        .<PartitionRead>map(
            range ->
                offset < range.startOffset() || offset > range.endOffset()
                    ? new PartitionRead.OutOfRange(range.startOffset(), range.endOffset())
                    : new PartitionRead.Batches(NOTHING, range.startOffset(), range.endOffset()))
        .orElseGet(PartitionRead.NoSuchPartition::new);
  }

  /** Takes memory for a read. If no buffer gets free, the answer is small. */
  private void makeRoom(int bytes) throws InterruptedException {
    if (scarce) {
      leftBytes = lease.growFromReserve(bytes) ? leftBytes : 0;
    } else if (!lease.grow(bytes, Math.max(0, deadlineNanos - System.nanoTime()))) {
      scarce = true;
      leftBytes = empty ? Math.min(leftBytes, SCARCE_BYTES) : 0;
    }
  }

  private FetchedPartition take(
      PartitionLead.Here here, CollectedBatches part, PartitionRead.Batches read) {
    PartitionId id = here.id();
    long stableOffset =
        here.reader()
            .stableRange(id.topicId(), id.partition())
            .map(PartitionReader.Range::endOffset)
            .orElse(read.endOffset());
    long endOffset =
        here.reader()
            .range(id.topicId(), id.partition())
            .map(PartitionReader.Range::endOffset)
            .orElse(stableOffset);
    int bytes = part.bytes.remaining();
    if (bytes > leftBytes && !empty) {
      leftBytes = 0;
      return new FetchedPartition.Batches(
          NOTHING, read.startOffset(), stableOffset, endOffset, false);
    }
    if (bytes > 0) {
      lease.keep();
      leftBytes = Math.max(0, leftBytes - bytes);
      empty = false;
      traffic.add(id.topicId(), part.events, bytes);
    }
    return new FetchedPartition.Batches(
        part.bytes, read.startOffset(), stableOffset, endOffset, part.hasZstd);
  }

  /**
   * The part of one read that goes into the answer. Batches without records are left out in front
   * of others, since some clients go on from the last record and not from the last batch.
   *
   * @param events the number of records from the wanted offset on
   * @param nextOffset the offset behind the last batch
   */
  private record CollectedBatches(ByteBuffer bytes, long events, long nextOffset, boolean hasZstd) {
    static CollectedBatches of(ByteBuffer read, long offset) {
      long events = 0;
      long nextOffset = offset;
      int emptyBytes = 0;
      boolean hasZstd = false;
      for (RecordBatch batch : RecordBatches.iterate(read)) {
        events += Math.min(batch.recordCount(), batch.nextOffset() - offset);
        emptyBytes += events == 0 ? batch.sizeBytes() : 0;
        nextOffset = batch.nextOffset();
        hasZstd |= batch.compression() == Compression.ZSTD;
      }
      ByteBuffer bytes = events == 0 ? read : read.slice(emptyBytes, read.limit() - emptyBytes);
      return new CollectedBatches(bytes, events, nextOffset, hasZstd);
    }

    boolean isEmpty() {
      return !bytes.hasRemaining();
    }
  }
}
