package io.ottla.storage.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import io.ottla.storage.log.Logs;
import io.ottla.storage.log.RandomRecords;
import io.ottla.testkit.Seeds;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/** Tests that malicious batches fail with a descriptive exception and with bounded memory use. */
class MaliciousBatchTest {
  private static final int BOMB_BYTES = DecodedSize.MAX_BYTES + 1;

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE", value = Compression.class)
  void rejectsDecompressionBomb(Compression compression) throws Exception {
    GrowableBuffer bomb = new GrowableBuffer(1024, Integer.MAX_VALUE);
    Codec.of(compression).compress(new byte[BOMB_BYTES], 0, BOMB_BYTES, bomb);

    RecordBatch batch = wrapInBatch(compression, bomb.view(), 5);

    batch.verifyChecksum();
    assertThatThrownBy(batch::scanner).isInstanceOf(CorruptBatchException.class);
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void rejectsCorruptRecordsWithBoundedAllocation(Compression compression) throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    byte[] intact = compressRandomRecords(compression, random);
    for (int round = 0; round < 1_500; round++) {
      byte[] corrupted = corrupt(intact, random);
      RecordBatch batch =
          wrapInBatch(compression, ByteBuffer.wrap(corrupted), random.nextInt(2) * 1_000_000_000);
      long allocatedBefore = allocatedBytes();
      try {
        TestRecords.of(batch);
      } catch (CorruptBatchException e) {
        assertThat(e).as("seed %d", seed).hasMessageMatching("(?s).+");
      } catch (RuntimeException | Error e) {
        throw new AssertionError("seed %d round %d".formatted(seed, round), e);
      }
      assertThat(allocatedBytes() - allocatedBefore)
          .as("seed %d round %d", seed, round)
          .isLessThan(5L * DecodedSize.MAX_BYTES);
    }
  }

  @Test
  void rejectsOversizedSnappyBlockWithBoundedAllocation() throws Exception {
    byte[] block = Snappy.compress(new byte[10]);
    byte[] oversizedBlock = {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0x7f, 1, 1, 1, 1};
    RecordBatch batch = wrapInBatch(Compression.SNAPPY, ByteBuffer.wrap(oversizedBlock), 1);
    long allocatedBefore = allocatedBytes();

    assertThatThrownBy(batch::scanner).isInstanceOf(CorruptBatchException.class);

    assertThat(allocatedBytes() - allocatedBefore).isLessThan(1_000_000);
    assertThat(Codec.of(Compression.SNAPPY).decompress(ByteBuffer.wrap(block), 10).remaining())
        .isEqualTo(10);
  }

  @Test
  void rejectsOversizedZstdFrameWithBoundedAllocation() throws Exception {
    byte[] frame = Zstd.compress(new byte[BOMB_BYTES], 1);
    RecordBatch batch = wrapInBatch(Compression.ZSTD, ByteBuffer.wrap(frame), 1);
    long allocatedBefore = allocatedBytes();

    assertThatThrownBy(batch::scanner).isInstanceOf(CorruptBatchException.class);

    assertThat(allocatedBytes() - allocatedBefore).isLessThan(2L * DecodedSize.MAX_BYTES);
  }

  @Test
  void rejectsLengthMismatch() {
    ByteBuffer intact = Logs.batch(1, "a");
    for (int size = 0; size < intact.remaining(); size++) {
      ByteBuffer truncated = intact.slice(0, size);
      assertThatThrownBy(() -> RecordBatch.wrap(truncated))
          .isInstanceOf(CorruptBatchException.class);
    }
    ByteBuffer padded = ByteBuffer.allocate(intact.remaining() + 1).put(intact.duplicate());
    assertThatThrownBy(() -> RecordBatch.wrap(padded.rewind()))
        .isInstanceOf(CorruptBatchException.class);
  }

  private static byte[] compressRandomRecords(Compression compression, Random random) {
    ByteBuffer batch =
        RandomRecords.buildBatch(Compression.NONE, new RandomRecords(random).generate(40));
    byte[] uncompressed = new byte[batch.remaining() - BatchFormat.HEADER_BYTES];
    batch.get(BatchFormat.HEADER_BYTES, uncompressed);
    GrowableBuffer target = new GrowableBuffer(1024, Integer.MAX_VALUE);
    Codec.of(compression).compress(uncompressed, 0, uncompressed.length, target);
    byte[] bytes = new byte[target.length()];
    target.view().get(bytes);
    return bytes;
  }

  private static byte[] corrupt(byte[] intact, Random random) {
    byte[] corrupted = java.util.Arrays.copyOf(intact, random.nextInt(intact.length + 1));
    for (int i = random.nextInt(4); i > 0 && corrupted.length > 0; i--) {
      int bound = random.nextBoolean() ? Math.min(24, corrupted.length) : corrupted.length;
      corrupted[random.nextInt(bound)] = (byte) random.nextInt(256);
    }
    return corrupted;
  }

  /** Wraps arbitrary bytes in a batch with a valid checksum. */
  private static RecordBatch wrapInBatch(Compression compression, ByteBuffer records, int count)
      throws CorruptBatchException {
    ByteBuffer bytes = ByteBuffer.allocate(BatchFormat.HEADER_BYTES + records.remaining());
    bytes.put(BatchFormat.HEADER_BYTES, records, 0, records.remaining());
    bytes.putInt(BatchFormat.LENGTH, bytes.limit() - BatchFormat.LOG_OVERHEAD);
    bytes.put(BatchFormat.MAGIC, BatchFormat.CURRENT_MAGIC);
    bytes.putShort(BatchFormat.ATTRIBUTES, (short) compression.id());
    bytes.putInt(BatchFormat.LAST_OFFSET_DELTA, Math.max(count, 40));
    bytes.putInt(BatchFormat.RECORD_COUNT, Math.max(count, 40));
    bytes.putInt(BatchFormat.CRC, RecordBatch.checksum(bytes, 0, bytes.limit()));
    return RecordBatch.wrap(bytes);
  }

  private static long allocatedBytes() {
    return ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())
        .getCurrentThreadAllocatedBytes();
  }
}
