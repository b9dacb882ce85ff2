package io.ottla.storage.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.log.RandomRecords;
import io.ottla.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

class RecordBatchBuilderTest {
  private static final ByteBuffer KEY = bytes("u42");
  private static final ByteBuffer VALUE = bytes("{\"post\":99}");

  @Test
  void smallBatchesAreNotCompressed() throws CorruptBatchException {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    while (builder.uncompressedSizeBytes() <= RecordBatchBuilder.COMPRESSION_THRESHOLD_BYTES - 40) {
      builder.append(1, KEY, VALUE, List.of());
    }
    int uncompressedBytes = builder.uncompressedSizeBytes();

    RecordBatch batch = RecordBatch.wrap(builder.build());

    assertThat(batch.compression()).isEqualTo(Compression.NONE);
    assertThat(batch.sizeBytes()).isEqualTo(BatchFormat.HEADER_BYTES + uncompressedBytes);
  }

  @Test
  void rewrittenBatchHasTheBytesOfZlibAsOnReplicasOfOtherVersions() throws IOException {
    var plain = new RecordBatchBuilder(Compression.NONE);
    var rewriter = new RecordBatchBuilder(Compression.GZIP);
    for (int i = 0; i < 500; i++) {
      plain.append(i, KEY, VALUE, List.of());
      rewriter.append(i, KEY, VALUE, List.of());
    }
    ByteBuffer records = RecordBatch.wrap(plain.build()).payload();
    var expected = new ByteArrayOutputStream();
    try (var zlib = new LevelOneGzip(expected)) {
      Channels.newChannel(zlib).write(records);
    }

    RecordBatch rewritten = RecordBatch.wrap(rewriter.buildSparse(500));

    assertThat(rewritten.payload()).isEqualTo(ByteBuffer.wrap(expected.toByteArray()));
  }

  @Test
  void incompressibleBatchesAreNotCompressed() throws CorruptBatchException {
    byte[] randomBytes = new byte[50_000];
    new Random(1).nextBytes(randomBytes);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.ZSTD);
    builder.append(1, null, ByteBuffer.wrap(randomBytes), List.of());

    assertThat(RecordBatch.wrap(builder.build()).compression()).isEqualTo(Compression.NONE);
  }

  @Test
  void reusingBuilderDoesNotModifyBuiltBatch() throws CorruptBatchException {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    assertThat(builder.append(7, KEY, VALUE, List.of())).isZero();
    assertThat(builder.append(9, null, null, List.of())).isEqualTo(1);

    ByteBuffer first = builder.build();
    assertThat(builder.recordCount()).isZero();
    assertThat(builder.uncompressedSizeBytes()).isZero();
    builder.append(1, null, bytes("other"), List.of());
    RecordBatch second = RecordBatch.wrap(builder.build());

    RecordBatch batch = RecordBatch.wrap(first);
    batch.verifyChecksum();
    assertThat(batch.baseTimestampMs()).isEqualTo(7);
    assertThat(batch.maxTimestampMs()).isEqualTo(9);
    assertThat(TestRecords.of(batch))
        .containsExactly(
            new StoredRecord(0, 7, KEY, VALUE, List.of()),
            new StoredRecord(1, 9, null, null, List.of()));
    assertThat(TestRecords.of(second))
        .containsExactly(new StoredRecord(0, 1, null, bytes("other"), List.of()));
  }

  @Test
  void recordSizeEstimateIsUpperBound() {
    long seed = Seeds.current();
    for (StoredRecord record : new RandomRecords(new Random(seed)).generate(500)) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
      builder.append(record.timestampMs(), record.key(), record.value(), record.headers());

      int estimatedBytes =
          RecordBatchBuilder.maxRecordSizeBytes(record.key(), record.value(), record.headers());

      assertThat(estimatedBytes)
          .as("seed %d", seed)
          .isBetween(builder.uncompressedSizeBytes(), builder.uncompressedSizeBytes() + 21);
    }
  }

  @Test
  void roundTripsExtremeTimestamps() throws CorruptBatchException {
    long[] timestamps = {0, Long.MAX_VALUE, Long.MIN_VALUE, -1, 1_700_000_000_000L};
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (long timestamp : timestamps) {
      builder.append(timestamp, null, null, List.of());
    }

    List<StoredRecord> records = TestRecords.of(RecordBatch.wrap(builder.build()));

    assertThat(records.stream().mapToLong(StoredRecord::timestampMs).toArray())
        .isEqualTo(timestamps);
  }

  @Test
  void rejectsOversizedOrEmptyBatch() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    ByteBuffer value = ByteBuffer.allocate(DecodedSize.MAX_BYTES / 2);
    builder.append(1, null, value, List.of());

    assertThatThrownBy(() -> builder.append(1, null, value, List.of()))
        .isInstanceOf(IllegalStateException.class);
    assertThat(builder.recordCount()).isEqualTo(1);
    assertThatThrownBy(() -> new RecordBatchBuilder(Compression.LZ4).build())
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void appendDoesNotAllocateOnceBufferHasGrown() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    List<Header> headers = List.of(new Header("h", new byte[] {1}));
    for (int i = 0; i < 20_000; i++) {
      builder.append(i, KEY, VALUE, headers);
    }
    builder.clear();
    long allocatedBefore = allocatedBytes();

    for (int i = 0; i < 20_000; i++) {
      builder.append(i, KEY, VALUE, headers);
    }

    assertThat(allocatedBytes() - allocatedBefore).isLessThan(20_000);
  }

  private static long allocatedBytes() {
    return ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())
        .getCurrentThreadAllocatedBytes();
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static final class LevelOneGzip extends GZIPOutputStream {
    LevelOneGzip(OutputStream target) throws IOException {
      super(target);
      def.setLevel(1);
    }
  }
}
