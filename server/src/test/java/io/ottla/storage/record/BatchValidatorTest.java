package io.ottla.storage.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.log.RandomRecords;
import io.ottla.storage.record.BatchValidationResult.Fault;
import io.ottla.storage.record.BatchValidationResult.Refused;
import io.ottla.storage.record.BatchValidationResult.Sound;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Whatever passes can be decoded by all; whatever is refused is refused for the right reason. */
@Isolated("it counts allocations, and all checks of a process share their buffers")
class BatchValidatorTest {
  private static final BatchValidator.Rules ANY =
      new BatchValidator.Rules(false, 1 << 20, RecordBatch.MAX_BYTES, true);
  private static final int ROUNDS = 40;
  private static final int MUTATIONS = 4_000;

  @ParameterizedTest
  @EnumSource(Compression.class)
  void batchesOfBothBuildersPassUnchanged(Compression compression) throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      List<StoredRecord> records = new RandomRecords(random).list(1 + random.nextInt(120));
      for (ByteBuffer batch :
          List.of(builtByKafka(compression, records), RandomRecords.build(compression, records))) {
        ByteBuffer before = copy(batch);

        BatchValidationResult verdict = BatchValidator.check(batch, ANY);

        assertThat(verdict)
            .as("seed %d round %d", seed, round)
            .isEqualTo(new Sound(records.size(), eventBytes(records)));
        assertThat(batch).isEqualTo(before);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void whatPassesCanBeDecodedByUsAndByKafka(Compression compression) throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    byte[] plain = plainRecords(new RandomRecords(random).list(5));
    int passed = 0;
    for (int round = 0; round < MUTATIONS; round++) {
      byte[] records = plain.clone();
      for (int i = random.nextInt(3); i >= 0; i--) {
        records[random.nextInt(records.length)] = (byte) random.nextInt(256);
      }
      ByteBuffer batch = batchAround(compression, records, 5);

      BatchValidationResult verdict = BatchValidator.check(batch, ANY);

      String where = "seed %d round %d".formatted(seed, round);
      switch (verdict) {
        case Sound sound -> {
          passed++;
          assertThat(decoded(batch)).as(where).isEqualTo(decodedByKafka(batch)).hasSize(5);
          List<StoredRecord> stored = RecordBatch.wrap(batch).records();
          if (!stored.toString().contains("\uFFFD")) {
            // A header's name that is not UTF-8 has another length after decoding.
            assertThat(sound.eventBytes()).as(where).isEqualTo(eventBytes(stored));
          }
          assertThat(RecordBatch.wrap(batch).maxTimestampMs())
              .isEqualTo(decoded(batch).stream().mapToLong(Long::longValue).max().orElseThrow());
        }
        case Refused refused ->
            assertThat(refused.fault()).as(where).isIn(Fault.MALFORMED, Fault.WRONG_TIME);
      }
    }
    assertThat(passed).isBetween(MUTATIONS / 10, MUTATIONS - MUTATIONS / 100);
  }

  @Test
  void anyChangedBitOfABatchIsNoticed() {
    ByteBuffer batch =
        RandomRecords.build(Compression.LZ4, new RandomRecords(new Random(3)).list(9));
    for (int bit = BatchFormat.MAGIC * 8; bit < batch.limit() * 8; bit++) {
      ByteBuffer changed = copy(batch);
      changed.put(bit / 8, (byte) (changed.get(bit / 8) ^ (1 << bit % 8)));

      assertThat(BatchValidator.check(changed, ANY)).as("bit %d", bit).isInstanceOf(Refused.class);
    }
    assertThat(fault(b -> b.put(BatchFormat.HEADER_BYTES + 3, (byte) 77), false))
        .isEqualTo(Fault.WRONG_CHECKSUM);
  }

  @Test
  void bytesThatAreNotOneBatchAreRefused() {
    ByteBuffer batch = twoRecords();
    ByteBuffer two = ByteBuffer.allocate(2 * batch.remaining());
    two.put(batch.duplicate()).put(batch.duplicate()).flip();

    assertThat(faultOf(null)).isEqualTo(Fault.MALFORMED);
    assertThat(faultOf(ByteBuffer.allocate(0))).isEqualTo(Fault.MALFORMED);
    assertThat(faultOf(two)).isEqualTo(Fault.MALFORMED);
    for (int size = 1; size < batch.remaining(); size++) {
      assertThat(faultOf(copy(batch.slice(0, size)))).isEqualTo(Fault.MALFORMED);
    }
  }

  @Test
  void headersThatClientsMayNotSendAreRefused() {
    assertThat(fault(b -> b.put(BatchFormat.MAGIC, (byte) 1), true)).isEqualTo(Fault.MALFORMED);
    assertThat(attributes(0x05)).isEqualTo(Fault.COMPRESSION_REFUSED);
    assertThat(attributes(0x08)).isEqualTo(Fault.WRONG_TIME);

    assertThat(attributes(0x20)).isEqualTo(Fault.MALFORMED);
    assertThat(attributes(0x30)).isEqualTo(Fault.MALFORMED);
    assertThat(attributes(0x40)).isEqualTo(Fault.MALFORMED);
    assertThat(attributes(0x8000)).isEqualTo(Fault.MALFORMED);
    assertThat(fault(b -> b.putInt(BatchFormat.RECORD_COUNT, 0), true)).isEqualTo(Fault.MALFORMED);
    assertThat(fault(b -> b.putInt(BatchFormat.LAST_OFFSET_DELTA, 2), true))
        .isEqualTo(Fault.MALFORMED);
    assertThat(fault(b -> b.putInt(BatchFormat.RECORD_COUNT, Integer.MIN_VALUE), true))
        .isEqualTo(Fault.MALFORMED);
  }

  @Test
  void aProducerNeedsAnEpochAndASequence() {
    assertThat(fault(producer(7, 0, 0), true)).isNull();
    assertThat(fault(producer(7, -1, 0), true)).isEqualTo(Fault.MALFORMED);
    assertThat(fault(producer(7, 0, -1), true)).isEqualTo(Fault.MALFORMED);
    assertThat(fault(producer(-2, 0, 0), true)).isEqualTo(Fault.MALFORMED);
    assertThat(fault(producer(-1, 0, 0), true)).as("as kafkajs sends it").isNull();
  }

  @Test
  void aWrongLargestTimeIsRepaired() throws Exception {
    ByteBuffer batch = twoRecords();
    long right = batch.getLong(BatchFormat.MAX_TIMESTAMP);
    batch.putLong(BatchFormat.MAX_TIMESTAMP, 1);
    seal(batch);

    assertThat(BatchValidator.check(batch, ANY)).isInstanceOf(Sound.class);

    assertThat(batch.getLong(BatchFormat.MAX_TIMESTAMP)).isEqualTo(right);
    RecordBatch.wrap(batch).verifyChecksum();
  }

  @Test
  void rulesNameTheRecordThatBreaksThem() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(1, bytes(3), bytes(10), List.of());
    builder.append(2, null, bytes(20), List.of(new Header("abc", new byte[4])));
    ByteBuffer batch = builder.build();

    assertThat(BatchValidator.check(batch, new BatchValidator.Rules(false, 27, 1000, false)))
        .isEqualTo(new Sound(2, 40));
    assertRefused(batch, new BatchValidator.Rules(true, 27, 1000, false), Fault.KEY_MISSING, 1);
    assertRefused(batch, new BatchValidator.Rules(false, 26, 1000, false), Fault.TOO_LARGE, 1);
    assertRefused(batch, new BatchValidator.Rules(false, 27, 80, false), Fault.TOO_LARGE, -1);
  }

  @Test
  void zstdIsRefusedWhereItIsNotAllowed() {
    ByteBuffer batch = batchAround(Compression.ZSTD, plainRecords(List.of(record())), 1);

    assertRefused(
        batch, new BatchValidator.Rules(false, 1000, 1000, false), Fault.COMPRESSION_REFUSED, -1);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE", value = Compression.class)
  void aBatchThatUnpacksBeyondTheBoundIsTooLarge(Compression compression) {
    ByteBuffer bomb = batchAround(compression, new byte[RecordBatch.MAX_UNCOMPRESSED_BYTES + 1], 1);

    assertThat(faultOf(bomb)).isEqualTo(Fault.TOO_LARGE);
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void checkingTakesNoMemoryPerRecord(Compression compression) {
    List<StoredRecord> records = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      records.add(record());
    }
    ByteBuffer batch = batchAround(compression, plainRecords(records), records.size());
    faultOf(batch);
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    assertThat(faultOf(batch)).isNull();

    assertThat(threads.getCurrentThreadAllocatedBytes() - before)
        .isLessThan(100_000L + 2L * batch.remaining());
  }

  private static Fault attributes(int bits) {
    return fault(b -> b.putShort(BatchFormat.ATTRIBUTES, (short) bits), true);
  }

  private static Consumer<ByteBuffer> producer(long id, int epoch, int sequence) {
    return batch -> {
      batch.putLong(BatchFormat.PRODUCER_ID, id);
      batch.putShort(BatchFormat.PRODUCER_EPOCH, (short) epoch);
      batch.putInt(BatchFormat.BASE_SEQUENCE, sequence);
    };
  }

  /** The fault of a good batch after a change; null if it still passes. */
  private static Fault fault(Consumer<ByteBuffer> change, boolean sealed) {
    ByteBuffer batch = twoRecords();
    change.accept(batch);
    if (sealed) {
      seal(batch);
    }
    return faultOf(batch);
  }

  private static Fault faultOf(ByteBuffer batch) {
    return switch (BatchValidator.check(batch, ANY)) {
      case Sound _ -> null;
      case Refused refused -> refused.fault();
    };
  }

  private static void assertRefused(
      ByteBuffer batch, BatchValidator.Rules rules, Fault fault, int index) {
    assertThat(BatchValidator.check(batch, rules))
        .isInstanceOfSatisfying(
            Refused.class,
            refused -> {
              assertThat(refused.fault()).isEqualTo(fault);
              assertThat(refused.recordIndexes()).isEqualTo(index < 0 ? List.of() : List.of(index));
              assertThat(refused.detail()).isNotBlank();
            });
  }

  private static ByteBuffer twoRecords() {
    return copy(RandomRecords.build(Compression.NONE, List.of(record(), record())));
  }

  private static StoredRecord record() {
    return new StoredRecord(0, 1_700_000_000_000L, bytes(2), bytes(9), List.of());
  }

  private static ByteBuffer bytes(int count) {
    return ByteBuffer.allocate(count);
  }

  private static byte[] plainRecords(List<StoredRecord> records) {
    ByteBuffer batch = RandomRecords.build(Compression.NONE, records);
    byte[] plain = new byte[batch.remaining() - BatchFormat.HEADER_BYTES];
    batch.get(BatchFormat.HEADER_BYTES, plain);
    return plain;
  }

  /** A batch with a right header and checksum around any records, in a buffer with an offset. */
  private static ByteBuffer batchAround(Compression compression, byte[] records, int count) {
    GrowingBytes packed = new GrowingBytes(1024, Integer.MAX_VALUE);
    Codec.of(compression).compress(records, 0, records.length, packed);
    ByteBuffer frame = ByteBuffer.allocate(5 + BatchFormat.HEADER_BYTES + packed.length());
    ByteBuffer batch = frame.position(5).slice();
    batch.put(BatchFormat.HEADER_BYTES, packed.view(), 0, packed.length());
    batch.putInt(BatchFormat.LENGTH, batch.limit() - BatchFormat.LENGTH_OVERHEAD);
    batch.put(BatchFormat.MAGIC, BatchFormat.CURRENT_MAGIC);
    batch.putShort(BatchFormat.ATTRIBUTES, (short) compression.id());
    batch.putInt(BatchFormat.LAST_OFFSET_DELTA, count - 1);
    batch.putLong(BatchFormat.BASE_TIMESTAMP, 1_700_000_000_000L);
    batch.putLong(BatchFormat.PRODUCER_ID, -1);
    batch.putInt(BatchFormat.RECORD_COUNT, count);
    return seal(batch);
  }

  private static ByteBuffer seal(ByteBuffer batch) {
    return batch.putInt(BatchFormat.CRC, RecordBatch.checksum(batch, 0, batch.limit()));
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }

  private static List<Long> decoded(ByteBuffer batch) throws Exception {
    return RecordBatch.wrap(batch).records().stream().map(StoredRecord::timestampMs).toList();
  }

  private static List<Long> decodedByKafka(ByteBuffer batch) {
    List<Long> times = new ArrayList<>();
    for (MutableRecordBatch one : MemoryRecords.readableRecords(batch.duplicate()).batches()) {
      one.ensureValid();
      for (Record record : one) {
        times.add(record.timestamp());
      }
    }
    return times;
  }

  private static long eventBytes(List<StoredRecord> records) {
    long sum = 0;
    for (StoredRecord record : records) {
      sum += record.key() == null ? 0 : record.key().remaining();
      sum += record.value() == null ? 0 : record.value().remaining();
      for (Header header : record.headers()) {
        sum += header.name().getBytes(java.nio.charset.StandardCharsets.UTF_8).length;
        sum += header.value() == null ? 0 : header.value().length;
      }
    }
    return sum;
  }

  private static ByteBuffer builtByKafka(Compression compression, List<StoredRecord> records) {
    var type = org.apache.kafka.common.record.internal.CompressionType.forId(compression.id());
    var builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(1024),
            org.apache.kafka.common.compress.Compression.of(type).build(),
            TimestampType.CREATE_TIME,
            0);
    for (StoredRecord record : records) {
      RecordHeader[] headers =
          record.headers().stream()
              .map(h -> new RecordHeader(h.name(), h.value()))
              .toArray(RecordHeader[]::new);
      builder.append(record.timestampMs(), record.key(), record.value(), headers);
    }
    return builder.build().buffer();
  }
}
