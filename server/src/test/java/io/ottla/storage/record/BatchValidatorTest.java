package io.ottla.storage.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.log.RandomRecords;
import io.ottla.storage.record.BatchValidationResult.Invalid;
import io.ottla.storage.record.BatchValidationResult.Reason;
import io.ottla.storage.record.BatchValidationResult.Valid;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that both Ottla and Kafka can decode every accepted batch, and that invalid batches are
 * rejected with the correct error.
 */
class BatchValidatorTest {
  private static final BatchValidator.Rules PERMISSIVE =
      new BatchValidator.Rules(false, 1 << 20, RecordBatch.MAX_BYTES, true, TimestampRange.ALL);
  private static final int ROUNDS = TestScale.of(20, 40);
  private static final int MUTATIONS = TestScale.of(1_500, 4_000);

  @ParameterizedTest
  @EnumSource(Compression.class)
  void acceptsOttlaAndKafkaBatchesUnchanged(Compression compression) throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      List<StoredRecord> records = new RandomRecords(random).generate(1 + random.nextInt(120));
      for (ByteBuffer batch :
          List.of(
              encodeWithKafka(compression, records),
              RandomRecords.buildBatch(compression, records))) {
        ByteBuffer before = copy(batch);

        BatchValidationResult result = BatchValidator.validate(batch, PERMISSIVE);

        assertThat(result)
            .as("seed %d round %d", seed, round)
            .isEqualTo(new Valid(records.size(), eventBytes(records), List.of()));
        assertThat(batch).isEqualTo(before);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void acceptedBatchesAreDecodableByOttlaAndKafka(Compression compression) throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    byte[] uncompressed = encodeRecords(new RandomRecords(random).generate(5));
    int accepted = 0;
    for (int round = 0; round < MUTATIONS; round++) {
      byte[] records = uncompressed.clone();
      for (int i = random.nextInt(3); i >= 0; i--) {
        records[random.nextInt(records.length)] = (byte) random.nextInt(256);
      }
      ByteBuffer batch = wrapInBatch(compression, records, 5);

      BatchValidationResult result = BatchValidator.validate(batch, PERMISSIVE);

      String context = "seed %d round %d".formatted(seed, round);
      switch (result) {
        case BatchValidationResult.Rewritten _ -> throw new AssertionError("rewritten");
        case Valid valid -> {
          accepted++;
          assertThat(timestamps(batch)).as(context).isEqualTo(kafkaTimestamps(batch)).hasSize(5);
          List<StoredRecord> stored = TestRecords.of(RecordBatch.wrap(batch));
          if (!stored.toString().contains("\uFFFD")) {
            // Decoding changes the length of a header name that is not valid UTF-8.
            assertThat(valid.eventBytes()).as(context).isEqualTo(eventBytes(stored));
          }
          assertThat(RecordBatch.wrap(batch).maxTimestampMs())
              .isEqualTo(timestamps(batch).stream().mapToLong(Long::longValue).max().orElseThrow());
        }
        case Invalid invalid ->
            assertThat(invalid.reason())
                .as(context)
                .isIn(Reason.MALFORMED, Reason.INVALID_TIMESTAMP);
      }
    }
    assertThat(accepted).isBetween(MUTATIONS / 10, MUTATIONS - MUTATIONS / 100);
  }

  @Test
  void detectsAnyBitFlip() {
    ByteBuffer batch =
        RandomRecords.buildBatch(Compression.LZ4, new RandomRecords(new Random(3)).generate(9));
    for (int bit = BatchFormat.MAGIC * 8; bit < batch.limit() * 8; bit++) {
      ByteBuffer corrupted = copy(batch);
      corrupted.put(bit / 8, (byte) (corrupted.get(bit / 8) ^ (1 << bit % 8)));

      assertThat(BatchValidator.validate(corrupted, PERMISSIVE))
          .as("bit %d", bit)
          .isInstanceOf(Invalid.class);
    }
    assertThat(faultAfter(b -> b.put(BatchFormat.HEADER_BYTES + 3, (byte) 77), false))
        .isEqualTo(Reason.CHECKSUM_MISMATCH);
  }

  @Test
  void rejectsInputThatIsNotExactlyOneBatch() {
    ByteBuffer batch = twoRecords();
    ByteBuffer twoBatches = ByteBuffer.allocate(2 * batch.remaining());
    twoBatches.put(batch.duplicate()).put(batch.duplicate()).flip();

    assertThat(faultOf(null)).isEqualTo(Reason.MALFORMED);
    assertThat(faultOf(ByteBuffer.allocate(0))).isEqualTo(Reason.MALFORMED);
    assertThat(faultOf(twoBatches)).isEqualTo(Reason.MALFORMED);
    for (int size = 1; size < batch.remaining(); size++) {
      assertThat(faultOf(copy(batch.slice(0, size)))).isEqualTo(Reason.MALFORMED);
    }
  }

  @Test
  void rejectsInvalidBatchHeaderFields() {
    assertThat(faultAfter(b -> b.put(BatchFormat.MAGIC, (byte) 1), true))
        .isEqualTo(Reason.MALFORMED);
    assertThat(faultForAttributes(0x05)).isEqualTo(Reason.UNSUPPORTED_COMPRESSION);
    assertThat(faultForAttributes(0x08)).isEqualTo(Reason.INVALID_TIMESTAMP);

    assertThat(faultForAttributes(0x20)).isEqualTo(Reason.MALFORMED);
    assertThat(faultForAttributes(0x30)).isEqualTo(Reason.MALFORMED);
    assertThat(faultForAttributes(0x40)).isEqualTo(Reason.MALFORMED);
    assertThat(faultForAttributes(0x8000)).isEqualTo(Reason.MALFORMED);
    assertThat(faultAfter(b -> b.putInt(BatchFormat.RECORD_COUNT, 0), true))
        .isEqualTo(Reason.MALFORMED);
    assertThat(faultAfter(b -> b.putInt(BatchFormat.LAST_OFFSET_DELTA, 2), true))
        .isEqualTo(Reason.MALFORMED);
    assertThat(faultAfter(b -> b.putInt(BatchFormat.RECORD_COUNT, Integer.MIN_VALUE), true))
        .isEqualTo(Reason.MALFORMED);
  }

  @Test
  void producerIdRequiresEpochAndSequence() {
    assertThat(faultAfter(withProducer(7, 0, 0), true)).isNull();
    assertThat(faultAfter(withProducer(7, -1, 0), true)).isEqualTo(Reason.MALFORMED);
    assertThat(faultAfter(withProducer(7, 0, -1), true)).isEqualTo(Reason.MALFORMED);
    assertThat(faultAfter(withProducer(-2, 0, 0), true)).isEqualTo(Reason.MALFORMED);
    assertThat(faultAfter(withProducer(-1, 0, 0), true))
        .as("no producer id, as sent by KafkaJS")
        .isNull();
  }

  @Test
  void correctsWrongMaxTimestamp() throws Exception {
    ByteBuffer batch = twoRecords();
    long maxTimestampMs = batch.getLong(BatchFormat.MAX_TIMESTAMP);
    batch.putLong(BatchFormat.MAX_TIMESTAMP, 1);
    updateChecksum(batch);

    assertThat(BatchValidator.validate(batch, PERMISSIVE)).isInstanceOf(Valid.class);

    assertThat(batch.getLong(BatchFormat.MAX_TIMESTAMP)).isEqualTo(maxTimestampMs);
    RecordBatch.wrap(batch).verifyChecksum();
  }

  @Test
  void reportsIndexOfInvalidRecord() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(1, bytes(3), bytes(10), List.of());
    builder.append(2, null, bytes(20), List.of(new Header("abc", new byte[4])));
    ByteBuffer batch = builder.build();

    assertThat(
            BatchValidator.validate(
                batch, new BatchValidator.Rules(false, 27, 1000, false, TimestampRange.ALL)))
        .isEqualTo(new Valid(2, 40, List.of()));
    assertRejected(
        batch,
        new BatchValidator.Rules(true, 27, 1000, false, TimestampRange.ALL),
        Reason.KEY_MISSING,
        1);
    assertRejected(
        batch,
        new BatchValidator.Rules(false, 26, 1000, false, TimestampRange.ALL),
        Reason.TOO_LARGE,
        1);
    assertRejected(
        batch,
        new BatchValidator.Rules(false, 27, 80, false, TimestampRange.ALL),
        Reason.TOO_LARGE,
        -1);
  }

  @Test
  void rejectsZstdWhenDisallowed() {
    ByteBuffer batch = wrapInBatch(Compression.ZSTD, encodeRecords(List.of(record())), 1);

    assertRejected(
        batch,
        new BatchValidator.Rules(false, 1000, 1000, false, TimestampRange.ALL),
        Reason.UNSUPPORTED_COMPRESSION,
        -1);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE", value = Compression.class)
  void rejectsDecompressionBombAsTooLarge(Compression compression) {
    ByteBuffer bomb = wrapInBatch(compression, new byte[DecodedSize.MAX_BYTES + 1], 1);

    assertThat(faultOf(bomb)).isEqualTo(Reason.TOO_LARGE);
  }

  private static Reason faultForAttributes(int bits) {
    return faultAfter(b -> b.putShort(BatchFormat.ATTRIBUTES, (short) bits), true);
  }

  private static Consumer<ByteBuffer> withProducer(long id, int epoch, int sequence) {
    return batch -> {
      batch.putLong(BatchFormat.PRODUCER_ID, id);
      batch.putShort(BatchFormat.PRODUCER_EPOCH, (short) epoch);
      batch.putInt(BatchFormat.BASE_SEQUENCE, sequence);
    };
  }

  /** Mutates a valid batch and returns its validation error, or null if it is still valid. */
  private static Reason faultAfter(Consumer<ByteBuffer> mutation, boolean fixChecksum) {
    ByteBuffer batch = twoRecords();
    mutation.accept(batch);
    if (fixChecksum) {
      updateChecksum(batch);
    }
    return faultOf(batch);
  }

  static Reason faultOf(ByteBuffer batch) {
    return switch (BatchValidator.validate(batch, PERMISSIVE)) {
      case BatchValidationResult.Rewritten _ -> throw new AssertionError("rewritten");
      case Valid _ -> null;
      case Invalid invalid -> invalid.reason();
    };
  }

  private static void assertRejected(
      ByteBuffer batch, BatchValidator.Rules rules, Reason fault, int recordIndex) {
    assertThat(BatchValidator.validate(batch, rules))
        .isInstanceOfSatisfying(
            Invalid.class,
            invalid -> {
              assertThat(invalid.reason()).isEqualTo(fault);
              assertThat(invalid.recordIndexes())
                  .isEqualTo(recordIndex < 0 ? List.of() : List.of(recordIndex));
              assertThat(invalid.message()).isNotBlank();
            });
  }

  private static ByteBuffer twoRecords() {
    return copy(RandomRecords.buildBatch(Compression.NONE, List.of(record(), record())));
  }

  static StoredRecord record() {
    return new StoredRecord(0, 1_700_000_000_000L, bytes(2), bytes(9), List.of());
  }

  private static ByteBuffer bytes(int count) {
    return ByteBuffer.allocate(count);
  }

  static byte[] encodeRecords(List<StoredRecord> records) {
    ByteBuffer batch = RandomRecords.buildBatch(Compression.NONE, records);
    byte[] uncompressed = new byte[batch.remaining() - BatchFormat.HEADER_BYTES];
    batch.get(BatchFormat.HEADER_BYTES, uncompressed);
    return uncompressed;
  }

  /**
   * Wraps arbitrary record bytes in a batch with a valid header and checksum. The returned buffer
   * has a nonzero array offset.
   */
  static ByteBuffer wrapInBatch(Compression compression, byte[] records, int count) {
    GrowableBuffer compressed = new GrowableBuffer(1024, Integer.MAX_VALUE);
    Codec.of(compression).compress(records, 0, records.length, compressed);
    ByteBuffer frame = ByteBuffer.allocate(5 + BatchFormat.HEADER_BYTES + compressed.length());
    ByteBuffer batch = frame.position(5).slice();
    batch.put(BatchFormat.HEADER_BYTES, compressed.view(), 0, compressed.length());
    batch.putInt(BatchFormat.LENGTH, batch.limit() - BatchFormat.LOG_OVERHEAD);
    batch.put(BatchFormat.MAGIC, BatchFormat.CURRENT_MAGIC);
    batch.putShort(BatchFormat.ATTRIBUTES, (short) compression.id());
    batch.putInt(BatchFormat.LAST_OFFSET_DELTA, count - 1);
    batch.putLong(BatchFormat.BASE_TIMESTAMP, 1_700_000_000_000L);
    batch.putLong(BatchFormat.PRODUCER_ID, -1);
    batch.putInt(BatchFormat.RECORD_COUNT, count);
    return updateChecksum(batch);
  }

  private static ByteBuffer updateChecksum(ByteBuffer batch) {
    return batch.putInt(BatchFormat.CRC, RecordBatch.checksum(batch, 0, batch.limit()));
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }

  private static List<Long> timestamps(ByteBuffer batch) throws Exception {
    return TestRecords.of(RecordBatch.wrap(batch)).stream().map(StoredRecord::timestampMs).toList();
  }

  private static List<Long> kafkaTimestamps(ByteBuffer batch) {
    List<Long> times = new ArrayList<>();
    for (MutableRecordBatch kafkaBatch :
        MemoryRecords.readableRecords(batch.duplicate()).batches()) {
      kafkaBatch.ensureValid();
      for (Record record : kafkaBatch) {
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

  private static ByteBuffer encodeWithKafka(Compression compression, List<StoredRecord> records) {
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
