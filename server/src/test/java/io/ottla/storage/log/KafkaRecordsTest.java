package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that Ottla and the Kafka client library can decode each other's record batches. */
class KafkaRecordsTest {
  private static final int ROUNDS = TestScale.of(25, 60);

  @ParameterizedTest
  @EnumSource(Compression.class)
  void kafkaDecodesOttlaBatches(Compression compression) throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    boolean codecUsed = false;
    for (int round = 0; round < ROUNDS; round++) {
      List<StoredRecord> records = new RandomRecords(random).generate(1 + random.nextInt(120));

      ByteBuffer ottlaBytes = RandomRecords.buildBatch(compression, records);

      MutableRecordBatch kafkaBatch = singleKafkaBatch(ottlaBytes.duplicate());
      kafkaBatch.ensureValid();
      RecordBatch batch = RecordBatch.wrap(ottlaBytes);
      batch.verifyChecksum();
      assertThat(kafkaBatch.compressionType().id).isEqualTo((byte) batch.compression().id());
      assertThat(kafkaBatch.maxTimestamp()).isEqualTo(batch.maxTimestampMs());
      assertThat(kafkaBatch.baseOffset()).isZero();
      assertThat(kafkaBatch.lastOffset()).isEqualTo(records.size() - 1L);
      assertThat(kafkaBatch.partitionLeaderEpoch()).isEqualTo(-1);
      assertThat(kafkaBatch.producerId()).isEqualTo(-1);
      assertThat(kafkaBatch.producerEpoch()).isEqualTo((short) -1);
      assertThat(kafkaBatch.baseSequence()).isEqualTo(-1);
      assertThat(describe(decodeWithKafka(kafkaBatch)))
          .as("seed %d round %d", seed, round)
          .isEqualTo(describe(records));
      assertThat(describe(TestRecords.of(batch))).as("seed %d", seed).isEqualTo(describe(records));
      codecUsed |= batch.compression() == compression;
    }
    assertThat(codecUsed).isTrue();
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void ottlaDecodesKafkaBatches(Compression compression) throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      List<StoredRecord> records = new RandomRecords(random).generate(1 + random.nextInt(120));

      RecordBatch batch = RecordBatch.wrap(encodeWithKafka(compression, records));

      batch.verifyChecksum();
      assertThat(batch.compression()).isEqualTo(compression);
      assertThat(batch.recordCount()).isEqualTo(records.size());
      assertThat(describe(TestRecords.of(batch)))
          .as("seed %d round %d", seed, round)
          .isEqualTo(describe(records));
    }
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void multiBlockBatchesAreCompatibleInBothDirections(Compression compression) throws Exception {
    List<StoredRecord> records = new ArrayList<>();
    Random random = new Random(5);
    for (int i = 0; i < 3_000; i++) {
      byte[] value =
          ("{\"place\":\"" + random.nextInt(50) + " km\",\"n\":" + i + "}")
              .repeat(8)
              .getBytes(StandardCharsets.UTF_8);
      records.add(new StoredRecord(i, 1000 + i, null, ByteBuffer.wrap(value), List.of()));
    }

    ByteBuffer ottlaBytes = RandomRecords.buildBatch(compression, records);
    ByteBuffer kafkaBytes = encodeWithKafka(compression, records);

    assertThat(describe(decodeWithKafka(singleKafkaBatch(ottlaBytes))))
        .isEqualTo(describe(records));
    assertThat(describe(TestRecords.of(RecordBatch.wrap(kafkaBytes)))).isEqualTo(describe(records));
  }

  private static MutableRecordBatch singleKafkaBatch(ByteBuffer bytes) {
    List<MutableRecordBatch> batches = new ArrayList<>();
    MemoryRecords.readableRecords(bytes).batches().forEach(batches::add);
    assertThat(batches).hasSize(1);
    return batches.getFirst();
  }

  private static List<StoredRecord> decodeWithKafka(MutableRecordBatch batch) {
    List<StoredRecord> records = new ArrayList<>();
    for (Record record : batch) {
      List<Header> headers =
          Arrays.stream(record.headers()).map(h -> new Header(h.key(), h.value())).toList();
      records.add(
          new StoredRecord(
              record.offset(), record.timestamp(), record.key(), record.value(), headers));
    }
    return records;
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

  /** Formats every field of each record as a string, for comparison by value. */
  private static List<String> describe(List<StoredRecord> records) {
    return records.stream()
        .map(r ->
            "%d@%d %s=%s %s"
                .formatted(
                    r.offset(),
                    r.timestampMs(),
                    hex(r.key()),
                    hex(r.value()),
                    r.headers().stream().map(h -> h.name() + "=" + hex(h.value())).toList()))
        .toList();
  }

  private static String hex(ByteBuffer bytes) {
    if (bytes == null) {
      return "null";
    }
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    return hex(copy);
  }

  private static String hex(byte[] bytes) {
    return bytes == null ? "null" : java.util.HexFormat.of().formatHex(bytes);
  }
}
