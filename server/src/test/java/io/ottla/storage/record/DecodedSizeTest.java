package io.ottla.storage.record;

import static io.ottla.storage.record.BatchValidatorTest.faultOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.ottla.storage.record.BatchValidationResult.Reason;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that producers and readers agree on which batches are too large to decode. */
class DecodedSizeTest {
  private static final int MAX_PRODUCED_BYTES = 3_670_016;

  @ParameterizedTest
  @CsvSource({"1, 10001", "1, 3000000", "250, 10000", "700000, 0"})
  void oversizedBatchIsRejectedAndCountsAsCorruptIfStored(int records, int headers)
      throws Exception {
    ByteBuffer batch = RawBatches.of(Compression.ZSTD, records, 0, headers);
    RecordBatch stored = RecordBatch.wrap(batch);

    assertThat(faultOf(batch)).isEqualTo(Reason.TOO_LARGE);
    assertThatThrownBy(stored::scanner).isInstanceOf(CorruptBatchException.class);
    assertThatThrownBy(() -> Delay.pendingIn(stored, 0)).isInstanceOf(CorruptBatchException.class);
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, 408000, 0, 0",
    "NONE, 183, 0, 10000",
    "LZ4, 10000, 100, 5",
    "LZ4, 33, 1000000, 0"
  })
  void largestBatchesAreAcceptedAndRead(
      Compression compression, int records, int valueBytes, int headers) throws Exception {
    ByteBuffer batch = RawBatches.of(compression, records, valueBytes, headers);
    assertThat(batch.remaining()).isLessThanOrEqualTo(MAX_PRODUCED_BYTES);

    assertThat(faultOf(batch)).isNull();

    RecordScanner scanner = RecordBatch.wrap(batch).scanner();
    long count = 0;
    while (scanner.next() && scanner.offset() == count) {
      count++;
    }
    assertThat(count).isEqualTo(records);
  }

  @ParameterizedTest
  @CsvSource({"0,", "1, TOO_LARGE"})
  void namesOfHeadersAreLimitedTogether(int excessBytes, Reason expected) {
    String half = "n".repeat(DecodedSize.MAX_HEADER_NAME_BYTES / 2);
    var batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(
        0,
        null,
        null,
        List.of(new Header(half, null), new Header(half + "n".repeat(excessBytes), null)));

    assertThat(faultOf(batch.build())).isEqualTo(expected);
  }

  @Test
  void rejectsEndlessEmptyGzipMembersWithoutOverflowingTheStack() {
    var payload = new GrowableBuffer(1024, Integer.MAX_VALUE);
    Codec.of(Compression.GZIP).compress(new byte[0], 0, 0, payload);
    while (payload.length() < 500_000) {
      payload.append(payload.view());
    }

    assertThat(faultOf(RawBatches.withPayload(Compression.GZIP, payload.view(), 1)))
        .isEqualTo(Reason.MALFORMED);
  }

  @Test
  void declaredLz4BlockSizeAllocatesNothing() throws Exception {
    byte[] frameWith4MibBlocks = {0x04, 0x22, 0x4d, 0x18, 0x60, 0x70, 0x73, 0, 0, 0, 0};
    Codec codec = Codec.of(Compression.LZ4);
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long allocatedBefore = threads.getCurrentThreadAllocatedBytes();

    codec.decompress(ByteBuffer.wrap(frameWith4MibBlocks), 32 << 20);

    assertThat(threads.getCurrentThreadAllocatedBytes() - allocatedBefore).isLessThan(1 << 20);
  }

  @Test
  void decompressionBufferDoesNotGrowPastItsLimit() {
    var buffer = new GrowableBuffer(900, 1000);

    assertThat(buffer.reserve(901)).hasSize(1000);
  }
}
