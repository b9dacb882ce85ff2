package io.ottla.storage.record;

import io.ottla.platform.memory.DecodingMemory;
import io.ottla.storage.record.BatchValidationResult.Invalid;
import io.ottla.storage.record.BatchValidationResult.Reason;
import io.ottla.storage.record.BatchValidationResult.Valid;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/**
 * Validates a client's record batch in a single pass, without allocating per record. A valid batch
 * can be decoded by both the server and Kafka clients.
 *
 * <p>Thread-safe. Blocks while other batches use the memory for decompressing.
 */
public final class BatchValidator {
  /**
   * The maximum number of {@link Delay} ranges in a batch. Bounds their memory, which can be many
   * times the size of a compressed batch.
   */
  public static final int MAX_DELAYS = 50_000;

  private static final int KNOWN_ATTRIBUTES =
      BatchFormat.COMPRESSION_MASK
          | BatchFormat.LOG_APPEND_TIME_FLAG
          | BatchFormat.TRANSACTIONAL_FLAG
          | BatchFormat.CONTROL_FLAG;

  private static final Compression[] COMPRESSIONS = Compression.values();

  /** Buffers for reuse. There is at most one for each small permit of {@link Decompressor}. */
  private static final ConcurrentLinkedDeque<GrowableBuffer> IDLE_BUFFERS =
      new ConcurrentLinkedDeque<>();

  private static final int MAX_IDLE_BUFFER_BYTES = 1 << 20;

  private final ByteBuffer bytes;
  private final Rules rules;

  private BatchValidator(ByteBuffer bytes, Rules rules) {
    this.bytes = bytes;
    this.rules = rules;
  }

  /**
   * The constraints that a batch must satisfy.
   *
   * @param keysRequired whether every record must have a key, as in a compacted topic
   * @param maxRecordBytes the maximum combined size of a record's key, value and headers
   * @param maxBatchBytes the maximum size of the batch as sent, after any compression
   * @param zstdAllowed whether the batch may be compressed with zstd
   * @param timestamps the range for the records that have a timestamp
   */
  public record Rules(
      boolean keysRequired,
      int maxRecordBytes,
      int maxBatchBytes,
      boolean zstdAllowed,
      TimestampRange timestamps) {}

  /**
   * Validates the remaining bytes of a buffer, without changing its position or limit. If the only
   * defect is a wrong {@code maxTimestamp} in the header, corrects it and the checksum in place.
   * Also sets the base offset of a valid batch to 0. The buffer must therefore be writable and not
   * yet shared.
   *
   * @param batch the bytes sent by the client, or null if it sent none
   */
  public static BatchValidationResult validate(@Nullable ByteBuffer batch, Rules rules) {
    if (batch == null || !batch.hasRemaining()) {
      return invalid(Reason.MALFORMED, "the record batch is missing");
    }
    return new BatchValidator(batch.slice(), rules).validateBatch();
  }

  private BatchValidationResult validateBatch() {
    Invalid error = validateHeader();
    if (error != null) {
      return error;
    }
    Compression compression = COMPRESSIONS[attributes() & BatchFormat.COMPRESSION_MASK];
    ByteBuffer payload =
        bytes.slice(BatchFormat.HEADER_BYTES, bytes.limit() - BatchFormat.HEADER_BYTES);
    if (compression == Compression.NONE) {
      return validateRecords(payload);
    }
    try {
      BatchValidationResult result = validateIfSmall(compression, payload);
      return result != null ? result : validateLarge(compression, payload);
    } catch (CorruptBatchException.TooLarge e) {
      return tooLarge();
    } catch (CorruptBatchException e) {
      return invalid(Reason.MALFORMED, e.getMessage());
    }
  }

  private @Nullable BatchValidationResult validateIfSmall(
      Compression compression, ByteBuffer payload) throws CorruptBatchException {
    try (var _ = Decompressor.acquireSmallPermit()) {
      GrowableBuffer idle = IDLE_BUFFERS.pollFirst();
      GrowableBuffer buffer = idle != null ? idle : new GrowableBuffer(0, BatchPart.MAX_HEAP_BYTES);
      Codec.of(compression).decompress(payload, buffer);
      BatchValidationResult result = validateRecords(buffer.view());
      if (buffer.array().length <= MAX_IDLE_BUFFER_BYTES) {
        buffer.setLength(0);
        IDLE_BUFFERS.addFirst(buffer);
      }
      return result;
    } catch (CorruptBatchException.TooLarge e) {
      return null;
    }
  }

  private BatchValidationResult validateLarge(Compression compression, ByteBuffer payload)
      throws CorruptBatchException {
    try (var _ = DecodingMemory.reserve(Decompressor.RESERVATION_BYTES)) {
      // A buffer that grows would need its old and its new array at once.
      int limitBytes = DecodedSize.MAX_NEW_RECORDS_BYTES;
      var buffer = new GrowableBuffer(limitBytes, limitBytes);
      Codec.of(compression).decompress(payload, buffer);
      return validateRecords(buffer.view());
    }
  }

  private @Nullable Invalid validateHeader() {
    int sizeBytes = bytes.limit();
    if (sizeBytes > BatchFormat.MAGIC
        && bytes.get(BatchFormat.MAGIC) != BatchFormat.CURRENT_MAGIC) {
      return invalid(
          Reason.MALFORMED,
          "unsupported record batch version " + bytes.get(BatchFormat.MAGIC) + ", expected 2");
    }
    if (sizeBytes < BatchFormat.HEADER_BYTES
        || bytes.getInt(BatchFormat.LENGTH) != sizeBytes - BatchFormat.LOG_OVERHEAD) {
      return invalid(
          Reason.MALFORMED,
          "the %d bytes received are not exactly one record batch".formatted(sizeBytes));
    }
    if (sizeBytes > rules.maxBatchBytes()) {
      return invalid(
          Reason.TOO_LARGE,
          "the batch has %d bytes, which exceeds the limit of %d"
              .formatted(sizeBytes, rules.maxBatchBytes()));
    }
    if (bytes.getInt(BatchFormat.CRC) != RecordBatch.checksum(bytes, 0, sizeBytes)) {
      return invalid(Reason.CHECKSUM_MISMATCH, "the batch checksum does not match");
    }
    Invalid error = validateAttributes();
    return error == null ? validateCountAndProducer() : error;
  }

  /** Validates the flags and the compression type. Returns null if they are valid. */
  private @Nullable Invalid validateAttributes() {
    int attributes = attributes();
    int codecId = attributes & BatchFormat.COMPRESSION_MASK;
    if ((attributes & ~KNOWN_ATTRIBUTES) != 0 || (attributes & BatchFormat.CONTROL_FLAG) != 0) {
      return invalid(
          Reason.MALFORMED,
          "batch attributes %04x contain flags that clients must not set".formatted(attributes));
    }
    if (codecId >= COMPRESSIONS.length
        || (COMPRESSIONS[codecId] == Compression.ZSTD && !rules.zstdAllowed())
        || (codecId != 0 && !COMPRESSIONS[codecId].isAvailable())) {
      return invalid(
          Reason.UNSUPPORTED_COMPRESSION, "compression type " + codecId + " is not supported");
    }

    if ((attributes & BatchFormat.LOG_APPEND_TIME_FLAG) != 0) {
      return invalid(
          Reason.INVALID_TIMESTAMP, "clients must not set the timestamp type to LogAppendTime");
    }
    return null;
  }

  /**
   * Validates the record count and the producer fields. The epoch and sequence are ignored if there
   * is no producer id, because some clients send zeros in that case.
   */
  private @Nullable Invalid validateCountAndProducer() {
    int count = bytes.getInt(BatchFormat.RECORD_COUNT);
    int lastOffsetDelta = bytes.getInt(BatchFormat.LAST_OFFSET_DELTA);
    if (count < 1 || lastOffsetDelta != count - 1) {
      return invalid(
          Reason.MALFORMED,
          "invalid record count %d for last offset delta %d".formatted(count, lastOffsetDelta));
    }
    long producerId = bytes.getLong(BatchFormat.PRODUCER_ID);
    short epoch = bytes.getShort(BatchFormat.PRODUCER_EPOCH);
    int sequence = bytes.getInt(BatchFormat.BASE_SEQUENCE);
    if (producerId < -1 || (producerId >= 0 && (epoch < 0 || sequence < 0))) {
      return invalid(
          Reason.MALFORMED,
          "invalid producer fields: producerId=%d epoch=%d sequence=%d"
              .formatted(producerId, epoch, sequence));
    }
    return null;
  }

  private BatchValidationResult validateRecords(ByteBuffer uncompressed) {
    // Padding can make compressed records larger than uncompressed ones.
    int storedBytes = bytes.limit() - BatchFormat.HEADER_BYTES;
    if (Math.max(uncompressed.remaining(), storedBytes) > DecodedSize.MAX_NEW_RECORDS_BYTES) {
      return tooLarge();
    }
    RecordValidator validator =
        new RecordValidator(uncompressed, bytes.getLong(BatchFormat.BASE_TIMESTAMP), rules);
    BatchValidationResult result = validator.validate(bytes.getInt(BatchFormat.RECORD_COUNT));
    if (result instanceof Valid && bytes.getLong(BatchFormat.BASE_OFFSET) != 0) {
      // Records are also read before the log assigns their offsets, which must not overflow.
      bytes.putLong(BatchFormat.BASE_OFFSET, 0);
    }
    if (result instanceof Valid && validator.maxTimestampMs() != maxTimestampMs()) {
      bytes.putLong(BatchFormat.MAX_TIMESTAMP, validator.maxTimestampMs());
      bytes.putInt(BatchFormat.CRC, RecordBatch.checksum(bytes, 0, bytes.limit()));
    }
    return result;
  }

  private long maxTimestampMs() {
    return bytes.getLong(BatchFormat.MAX_TIMESTAMP);
  }

  private int attributes() {
    return bytes.getShort(BatchFormat.ATTRIBUTES) & 0xffff;
  }

  private static Invalid tooLarge() {
    return invalid(
        Reason.TOO_LARGE, "the batch exceeds the limit of " + DecodedSize.NEW_RECORDS_LIMIT);
  }

  private static Invalid invalid(Reason reason, String message) {
    return new Invalid(reason, List.of(), message);
  }
}
