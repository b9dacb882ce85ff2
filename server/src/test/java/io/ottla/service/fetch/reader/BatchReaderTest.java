package io.ottla.service.fetch.reader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.LaggingSchemas;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.service.fetch.reader.BatchReader.RecordRead;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RawBatches;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the memory that readers hold, and how they get past large and oversized batches. */
class BatchReaderTest {
  private static final UUID ID = new UUID(1, 2);

  private final BatchReader batchReader =
      new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT));
  private final ByteBuffer log = ByteBuffer.allocate(4 << 20);
  private long endOffset;
  private int readCount;
  private Runnable afterAllocation = () -> {};
  private WeakReference<byte[]> lastReadBuffer = new WeakReference<>(null);

  @Test
  void responseRetainsOnlyAPartOfALargeBatch() throws IOException {
    append(RawBatches.of(Compression.ZSTD, 15, 1_000_000, 0));

    RecordRead.Records read = read(7, new ReadLimits(1, 1 << 20, Duration.ZERO));

    assertThat(offsetsOf(read)).containsExactly(7L);
    assertThat(read.runs().getFirst().batch().memoryBytes()).isLessThan(5 << 20);
  }

  @Test
  void responseRetainsNoMoreThanItHasReserved() throws IOException {
    append(RawBatches.of(Compression.ZSTD, 3_000, 1_000, 0));

    for (int poolBytes : List.of(100_000, 100_000_000)) {
      var memory = new MemoryReservation(new MemoryPool(poolBytes));
      RecordRead.Records read = read(2_999, new ReadLimits(1, 1 << 20, Duration.ZERO, memory));

      assertThat(offsetsOf(read)).containsExactly(2_999L);
      assertThat(1_000L * read.runs().getFirst().batch().records().size())
          .isLessThan(memory.reservedBytes());
    }
  }

  @Test
  void emptyHeadersCountTowardTheLimitsOfAResponse() throws IOException {
    append(RawBatches.of(Compression.ZSTD, 100, 0, 10_000));
    var memory = MemoryReservation.unbounded();

    List<Long> offsets = offsetsOf(read(0, new ReadLimits(100, 1 << 20, Duration.ZERO, memory)));

    assertThat(offsets).hasSizeBetween(1, 10);
    assertThat(memory.reservedBytes()).isGreaterThan(offsets.size() * 10_000L * 24);
  }

  @Test
  void readerWaitsForMemoryWithoutHoldingItsBatch() throws IOException {
    append(RawBatches.of(Compression.ZSTD, 1, 1_000, 0));
    var heldBatch = new AtomicBoolean(true);
    var pool = new MemoryPool(10_000);
    var _ =
        stalledResponse(
            pool,
            10_000,
            () -> {
              System.gc();
              heldBatch.set(lastReadBuffer.get() != null);
            });

    var limits = new ReadLimits(1, 1 << 20, Duration.ZERO, new MemoryReservation(pool));

    assertThat(offsetsOf(read(0, limits))).containsExactly(0L);
    assertThat(heldBatch).isFalse();
  }

  /** Returns a reservation that is released as soon as another one waits for the pool. */
  private static MemoryReservation stalledResponse(
      MemoryPool pool, long bytes, Runnable beforeRelease) {
    var holder = new ArrayList<MemoryReservation>();
    var client =
        EvictableClient.of(
            () -> Duration.ofDays(1),
            () -> {
              beforeRelease.run();
              holder.getFirst().close();
            });
    holder.add(new MemoryReservation(pool.shareOf(Claimant.UNRESTRICTED, client)));
    assertThat(holder.getFirst().tryReserve(bytes)).isTrue();
    return holder.getFirst();
  }

  @Test
  void batchIsReservedBeforeItsValuesAreDecodedWithSchemas() throws IOException {
    var builder = new RecordBatchBuilder(Compression.ZSTD);
    for (int i = 0; i < 3; i++) {
      builder.append(
          0, null, ByteBuffer.allocate(i == 0 ? 10 : 1_000_000).put(4, (byte) 1), List.of());
    }
    append(builder.build());
    var pool = new MemoryPool(5_000_000);
    var _ = stalledResponse(pool, 4_000_000, () -> {});

    var limits = new ReadLimits(1, 1 << 20, Duration.ZERO, new MemoryReservation(pool));

    assertThat(offsetsOf(read(0, limits))).containsExactly(0L);
    assertThat(pool.reservedBytes()).isLessThan(100_000);
  }

  @Test
  void largeReadBufferIsReservedWhileTheLogFillsIt() throws IOException {
    append(RawBatches.of(Compression.NONE, 1_000, 1_000, 0));
    var pool = new MemoryPool(5_000_000);
    List<Long> reservedDuringReads = new ArrayList<>();
    afterAllocation = () -> reservedDuringReads.add(pool.reservedBytes());

    var limits = new ReadLimits(1, 1 << 20, Duration.ZERO, new MemoryReservation(pool));

    assertThat(offsetsOf(read(0, limits))).containsExactly(0L);
    assertThat(reservedDuringReads).singleElement().matches(bytes -> bytes >= log.position());
  }

  @Test
  void readerWaitsForTheMemoryOfItsReadBuffer() throws IOException {
    append(RawBatches.of(Compression.NONE, 1_000, 1_000, 0));
    var pool = new MemoryPool(5_000_000);
    var otherResponse = stalledResponse(pool, 4_500_000, () -> {});

    var limits = new ReadLimits(1, 1 << 20, Duration.ZERO, new MemoryReservation(pool));

    assertThat(offsetsOf(read(0, limits))).containsExactly(0L);
    assertThat(otherResponse.reservedBytes()).isZero();
  }

  @Test
  @Tag("merge")
  void cachesOfPartsHoldAtMostAnEighthOfTheHeap() throws IOException {
    append(RawBatches.of(Compression.ZSTD, 3, 1_000_000, 0));
    int partitions = Math.toIntExact(Runtime.getRuntime().maxMemory() / 8 / 3_000_000) + 2;
    var recentBatches = new RecentBatches();
    var limits = new ReadLimits(1, 1 << 20, Duration.ZERO);
    List<Integer> readsOfSecondPass = new ArrayList<>();

    for (boolean isQueue : List.of(true, false)) {
      for (int offset = 0; offset < 2; offset++) {
        readCount = 0;
        for (int i = 0; i < partitions; i++) {
          if (isQueue) {
            var _ =
                recentBatches.batchAt(
                    source(), ID, 0, new PartitionId(ID, i), offset, false, ReadTarget.HEAP);
          } else {
            var collector = new RecordCollector(new LaggingSchemas(), limits);
            var _ = batchReader.read(reader(), ID, ID, i, offset, collector);
          }
        }
      }
      readsOfSecondPass.add(readCount);
    }

    assertThat(readsOfSecondPass).doesNotContain(0);
  }

  @Test
  void readsEveryRecordOfALargeBatchOnce() throws IOException {
    append(RawBatches.of(Compression.LZ4, 40_000, 200, 1));
    append(RawBatches.of(Compression.NONE, 40_000, 0, 0));
    var recentBatches = new RecentBatches();

    List<Long> offsets = new ArrayList<>();
    while (offsets.size() < endOffset) {
      long offset = offsets.size();
      DecodedBatch batch =
          recentBatches.batchAt(
              source(), ID, 0, new PartitionId(ID, 0), offset, false, ReadTarget.HEAP);
      assertThat(batch.records().get(batch.indexOf(offset)).offset()).isEqualTo(offset);
      offsets.addAll(offsetsOf(read(offset, new ReadLimits(7_001, 16 << 20, Duration.ZERO))));
    }

    assertThat(offsets).isEqualTo(LongStream.range(0, endOffset).boxed().toList());
  }

  @Test
  void oversizedBatchIsCorruptAndItsNeighborsAreReadable() throws IOException {
    append(RawBatches.of(Compression.NONE, 1, 1, 0));
    append(RawBatches.of(Compression.ZSTD, 1, 0, 20_000));
    append(RawBatches.of(Compression.NONE, 1, 1, 0));
    var limits = new ReadLimits(100, 1 << 20, Duration.ZERO);
    var recentBatches = new RecentBatches();
    var partition = new PartitionId(ID, 0);

    assertThat(offsetsOf(read(0, limits))).containsExactly(0L);
    assertThatThrownBy(() -> read(1, limits)).isInstanceOf(CorruptBatchException.class);
    assertThat(offsetsOf(read(2, limits))).containsExactly(2L);
    assertThat(
            recentBatches.batchAt(source(), ID, 0, partition, 0, false, ReadTarget.HEAP).records())
        .hasSize(1);
    assertThatThrownBy(
            () -> recentBatches.batchAt(source(), ID, 0, partition, 1, false, ReadTarget.HEAP))
        .isInstanceOf(CorruptBatchException.class);
  }

  private void append(ByteBuffer batch) throws CorruptBatchException {
    endOffset = RecordBatch.wrap(batch.putLong(0, endOffset)).nextOffset();
    log.put(batch);
  }

  private RecordRead.Records read(long offset, ReadLimits limits) throws IOException {
    var collector = new RecordCollector(new LaggingSchemas(), limits);
    return (RecordRead.Records) batchReader.read(reader(), ID, ID, 0, offset, collector);
  }

  private static List<Long> offsetsOf(RecordRead.Records read) {
    return RecordRun.records(read.runs()).stream().map(StoredRecord::offset).toList();
  }

  /** Returns a reader of a compacted partition, whose batches bypass the tail cache. */
  private RecentBatches.Source source() {
    return (id, offset, maxBytes, target) ->
        reader().read(id.topicId(), id.partition(), offset, maxBytes, target);
  }

  private PartitionReader reader() {
    var offsets = new LogOffsets(0, endOffset, endOffset);
    return (PartitionReader)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {PartitionReader.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "offsets" -> Optional.of(offsets);
                  case "compactableBelow", "erasureCount" -> Long.MAX_VALUE;
                  case "read" ->
                      new PartitionRead.Batches(
                          bytesFrom(
                              (long) arguments[2],
                              arguments.length > 4 ? (ReadTarget) arguments[4] : ReadTarget.HEAP),
                          offsets);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private ByteBuffer bytesFrom(long offset, ReadTarget target) throws IOException {
    readCount++;
    ByteBuffer bytes = target.allocate(log.position());
    afterAllocation.run();
    for (RecordBatch batch : RecordBatches.iterate(log.duplicate().flip())) {
      if (batch.nextOffset() > offset) {
        bytes.put(batch.bytes());
      }
    }
    assertThat(bytes.arrayOffset()).isZero();
    lastReadBuffer = new WeakReference<>(bytes.array());
    return bytes.flip();
  }
}
