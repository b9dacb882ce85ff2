package io.ottla.storage.record;

import static io.ottla.fuzz.FuzzInputs.bytesOf;
import static io.ottla.fuzz.FuzzInputs.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/** Fuzzes the validation and decoding of record batches, and each codec. */
public final class BatchFuzzTargets {
  private static final BatchValidator.Rules RULES =
      new BatchValidator.Rules(false, 1024, RecordBatch.MAX_BYTES, true, TimestampRange.ALL);
  private static final BatchValidator.Rules COMPACTED =
      new BatchValidator.Rules(
          true, 1 << 20, 4096, false, TimestampRange.around(RawBatches.TIMESTAMP_MS, 1000, 1000));

  /** A buffer that grows by doubling allocates up to four times its content, and is then copied. */
  private static final int COPIES = 5;

  private BatchFuzzTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        new FuzzTarget(
                "batch",
                new Bound(1024, 500),
                BatchFuzzTargets::batches,
                BatchFuzzTargets::validateAndDecode)
            .rejectingWith(CorruptBatchException.class),
        codec(Compression.SNAPPY, 22),
        codec(Compression.LZ4, 255),
        codec(Compression.GZIP, 1032),
        codec(Compression.ZSTD, 32_768));
  }

  /** Returns the target for a codec whose format allows at most this ratio of compression. */
  private static FuzzTarget codec(Compression compression, int maxRatio) {
    Codec codec = Codec.of(compression);
    return new FuzzTarget(
            compression.configName(),
            new Bound(512, COPIES * maxRatio),
            () -> payloads(compression),
            input -> codec.decompress(ByteBuffer.wrap(input), DecodedSize.MAX_BYTES).hasRemaining())
        .rejectingWith(CorruptBatchException.class);
  }

  /** Returns payloads of our own codec, and of Kafka's. */
  private static List<byte[]> payloads(Compression compression) throws IOException {
    List<byte[]> payloads = new ArrayList<>();
    for (byte[] batch : batches()) {
      payloads.add(bytesOf(compress(compression, batch, 0)));
      var buffer = new ByteBufferOutputStream(1024);
      try (OutputStream out =
          org.apache.kafka.common.compress.Compression.of(compression.configName())
              .build()
              .wrapForOutput(buffer, BatchFormat.CURRENT_MAGIC)) {
        out.write(batch);
      }
      payloads.add(bytesOf(buffer.buffer().flip()));
    }
    return payloads;
  }

  private static List<byte[]> batches() {
    var builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(
        RawBatches.TIMESTAMP_MS,
        UTF_8.encode("key"),
        UTF_8.encode("{\"a\":1}"),
        List.of(new Header("né", new byte[3]), new Header("", null)));
    builder.append(
        RawBatches.TIMESTAMP_MS + 5,
        null,
        null,
        DueTime.set(List.of(), RawBatches.TIMESTAMP_MS + 1000));
    byte[] batch = bytesOf(builder.build());
    byte[] compressed = batch.clone();
    ByteBuffer.wrap(compressed).putShort(BatchFormat.ATTRIBUTES, (short) Compression.LZ4.id());
    return List.of(batch, compressed, bytesOf(RawBatches.of(Compression.NONE, 20, 10, 2)));
  }

  /** Readers get rejected batches too, as they would from a backup. */
  private static boolean validateAndDecode(byte[] input) throws CorruptBatchException {
    BatchSplitter.CACHE.invalidateAll(); // The growth of its tables would count for a single input.
    ByteBuffer bytes =
        input.length < BatchFormat.HEADER_BYTES ? ByteBuffer.wrap(input) : repair(input);
    var _ = BatchValidator.validate(bytes, COMPACTED);
    if (!(BatchValidator.validate(bytes, RULES) instanceof BatchValidationResult.Valid valid)) {
      decode(bytes);
      return false;
    }
    try {
      require(decode(bytes) == valid.recordCount(), "readers find all validated records");
    } catch (CorruptBatchException e) {
      throw new AssertionError("readers cannot decode a validated batch", e);
    }
    return true;
  }

  /** Compresses the records as the header says, and corrects the length and the checksum. */
  private static ByteBuffer repair(byte[] input) {
    int codecId =
        ByteBuffer.wrap(input).getShort(BatchFormat.ATTRIBUTES) & BatchFormat.COMPRESSION_MASK;
    Compression compression =
        Stream.of(Compression.values())
            .filter(known -> known.id() == codecId)
            .findFirst()
            .orElse(Compression.NONE);
    ByteBuffer payload = compress(compression, input, BatchFormat.HEADER_BYTES);
    ByteBuffer batch = ByteBuffer.allocate(BatchFormat.HEADER_BYTES + payload.remaining());
    batch.put(input, 0, BatchFormat.HEADER_BYTES).put(payload).flip();
    batch.putInt(BatchFormat.LENGTH, batch.limit() - BatchFormat.LOG_OVERHEAD);
    repairChecksums(batch);
    return batch;
  }

  /**
   * Corrects the checksums of consecutive batches, up to the first one with an impossible length.
   */
  public static void repairChecksums(ByteBuffer batches) {
    int start = 0;
    while (batches.limit() - start >= BatchFormat.HEADER_BYTES) {
      long end =
          (long) start + BatchFormat.LOG_OVERHEAD + batches.getInt(start + BatchFormat.LENGTH);
      if (end < start + BatchFormat.HEADER_BYTES || end > batches.limit()) {
        return;
      }
      batches.putInt(start + BatchFormat.CRC, RecordBatch.checksum(batches, start, (int) end));
      start = (int) end;
    }
  }

  private static ByteBuffer compress(Compression compression, byte[] bytes, int start) {
    var payload = new GrowableBuffer(64, Integer.MAX_VALUE);
    Codec.of(compression).compress(bytes, start, bytes.length - start, payload);
    return payload.view();
  }

  /** Decodes a batch in both ways that readers have, and returns the number of its records. */
  private static int decode(ByteBuffer bytes) throws CorruptBatchException {
    RecordBatch batch = RecordBatch.wrap(bytes);
    batch.verifyChecksum();
    List<StoredRecord> records = TestRecords.of(batch);
    for (StoredRecord record : batch.partAt(batch.lastOffset()).records()) {
      var _ = DueTime.of(record.headers());
    }
    return records.size();
  }
}
