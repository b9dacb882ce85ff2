package io.ottla.storage.record;

import io.ottla.storage.record.BatchValidationResult.Fault;
import io.ottla.storage.record.BatchValidationResult.Refused;
import io.ottla.storage.record.BatchValidationResult.Sound;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Checks a record batch that a client has built, in one pass and without an object per record. A
 * batch that passes can be decoded by every reader, here and in Kafka's clients. Stateless; any
 * thread may check. Only a few compressed batches are checked at once, and others wait.
 */
public final class BatchValidator {
  private static final int KNOWN_ATTRIBUTES =
      BatchFormat.COMPRESSION_MASK
          | BatchFormat.APPEND_TIME_FLAG
          | BatchFormat.TRANSACTIONAL_FLAG
          | BatchFormat.CONTROL_FLAG;

  private static final Compression[] COMPRESSIONS = Compression.values();

  private final ByteBuffer bytes;
  private final Rules rules;

  private BatchValidator(ByteBuffer bytes, Rules rules) {
    this.bytes = bytes;
    this.rules = rules;
  }

  /**
   * The rules of the receiver of a batch.
   *
   * @param keysRequired whether each record needs a key, as in a compacted topic
   * @param maxRecordBytes the most bytes of key, value and headers of one record
   * @param maxBatchBytes the size of the largest batch as it is sent
   * @param zstdAllowed whether the batch may be compressed with zstd
   */
  public record Rules(
      boolean keysRequired, int maxRecordBytes, int maxBatchBytes, boolean zstdAllowed) {}

  /**
   * Checks everything between position and limit, which do not change. If only the header's largest
   * time is wrong, this method sets it and the checksum in {@code batch}. So the bytes must be
   * writable, and nobody else may use them yet.
   *
   * @param batch the bytes that a client sent; null if it sent none
   */
  public static BatchValidationResult check(@Nullable ByteBuffer batch, Rules rules) {
    if (batch == null || !batch.hasRemaining()) {
      return refused(Fault.MALFORMED, "there is no batch");
    }
    return new BatchValidator(batch.slice(), rules).run();
  }

  private BatchValidationResult run() {
    Refused refused = header();
    if (refused != null) {
      return refused;
    }
    Compression compression = COMPRESSIONS[attributes() & BatchFormat.COMPRESSION_MASK];
    ByteBuffer stored =
        bytes.slice(BatchFormat.HEADER_BYTES, bytes.limit() - BatchFormat.HEADER_BYTES);
    if (compression == Compression.NONE) {
      return records(stored);
    }
    GrowingBytes scratch = ScratchBytes.take();
    try {
      Codec.of(compression).decompress(stored, scratch);
      return records(scratch.view());
    } catch (CorruptBatchException.TooLarge e) {
      return refused(Fault.TOO_LARGE, e.getMessage());
    } catch (CorruptBatchException e) {
      return refused(Fault.MALFORMED, e.getMessage());
    } finally {
      ScratchBytes.giveBack(scratch);
    }
  }

  private @Nullable Refused header() {
    int sizeBytes = bytes.limit();
    if (sizeBytes > BatchFormat.MAGIC
        && bytes.get(BatchFormat.MAGIC) != BatchFormat.CURRENT_MAGIC) {
      return refused(Fault.MALFORMED, "the version is " + bytes.get(BatchFormat.MAGIC) + ", not 2");
    }
    if (sizeBytes < BatchFormat.HEADER_BYTES
        || bytes.getInt(BatchFormat.LENGTH) != sizeBytes - BatchFormat.LENGTH_OVERHEAD) {
      return refused(Fault.MALFORMED, "%d bytes are not one batch".formatted(sizeBytes));
    }
    if (sizeBytes > rules.maxBatchBytes()) {
      return refused(
          Fault.TOO_LARGE,
          "the batch has %d bytes, at most %d are taken"
              .formatted(sizeBytes, rules.maxBatchBytes()));
    }
    if (bytes.getInt(BatchFormat.CRC) != RecordBatch.checksum(bytes, 0, sizeBytes)) {
      return refused(Fault.WRONG_CHECKSUM, "the checksum does not fit");
    }
    Refused refused = kind();
    return refused == null ? numbers() : refused;
  }

  /** Checks what the attributes say about the batch. */
  private @Nullable Refused kind() {
    int attributes = attributes();
    int codec = attributes & BatchFormat.COMPRESSION_MASK;
    if ((attributes & ~KNOWN_ATTRIBUTES) != 0 || (attributes & BatchFormat.CONTROL_FLAG) != 0) {
      return refused(Fault.MALFORMED, "clients may not set attributes %04x".formatted(attributes));
    }
    if (codec >= COMPRESSIONS.length
        || (COMPRESSIONS[codec] == Compression.ZSTD && !rules.zstdAllowed())
        || (codec != 0 && !COMPRESSIONS[codec].isAvailable())) {
      return refused(Fault.COMPRESSION_REFUSED, "codec " + codec + " is not taken");
    }

    if ((attributes & BatchFormat.APPEND_TIME_FLAG) != 0) {
      return refused(Fault.WRONG_TIME, "the batch has the time of its appending");
    }
    return null;
  }

  /**
   * Checks the counts and the producer. Without a producer's id, its epoch and sequence mean
   * nothing: some clients send zeros there.
   */
  private @Nullable Refused numbers() {
    int count = bytes.getInt(BatchFormat.RECORD_COUNT);
    int lastOffsetDelta = bytes.getInt(BatchFormat.LAST_OFFSET_DELTA);
    if (count < 1 || lastOffsetDelta != count - 1) {
      return refused(
          Fault.MALFORMED, "%d records end at offset %d".formatted(count, lastOffsetDelta));
    }
    long producerId = bytes.getLong(BatchFormat.PRODUCER_ID);
    short epoch = bytes.getShort(BatchFormat.PRODUCER_EPOCH);
    int sequence = bytes.getInt(BatchFormat.BASE_SEQUENCE);
    if (producerId < -1 || (producerId >= 0 && (epoch < 0 || sequence < 0))) {
      return refused(
          Fault.MALFORMED,
          "producer %d has epoch %d and sequence %d".formatted(producerId, epoch, sequence));
    }
    return null;
  }

  private BatchValidationResult records(ByteBuffer plain) {
    RecordWalk walk = new RecordWalk(plain, bytes.getLong(BatchFormat.BASE_TIMESTAMP), rules);
    BatchValidationResult verdict = walk.check(bytes.getInt(BatchFormat.RECORD_COUNT));
    if (verdict instanceof Sound && walk.maxTimestampMs() != maxTimestampMs()) {
      bytes.putLong(BatchFormat.MAX_TIMESTAMP, walk.maxTimestampMs());
      bytes.putInt(BatchFormat.CRC, RecordBatch.checksum(bytes, 0, bytes.limit()));
    }
    return verdict;
  }

  private long maxTimestampMs() {
    return bytes.getLong(BatchFormat.MAX_TIMESTAMP);
  }

  private int attributes() {
    return bytes.getShort(BatchFormat.ATTRIBUTES) & 0xffff;
  }

  private static Refused refused(Fault fault, String detail) {
    return new Refused(fault, List.of(), detail);
  }

  /**
   * Lends buffers for decompressed records that are only looked at. Each may grow to {@link
   * RecordBatch#MAX_UNCOMPRESSED_BYTES}, so there are at most four, and fewer on a small heap.
   * Thread-safe.
   */
  private static final class ScratchBytes {
    /** The part of the heap that all buffers together may take: one of so many. */
    private static final long PART_OF_HEAP = 6;

    private static final int MOST =
        Math.clamp(
            Runtime.getRuntime().maxMemory() / PART_OF_HEAP / RecordBatch.MAX_UNCOMPRESSED_BYTES,
            1,
            Math.min(4, Runtime.getRuntime().availableProcessors()));

    private static final int INITIAL_BYTES = 64 * 1024;

    /** Larger buffers are not kept. */
    private static final int KEPT_BYTES = 4 << 20;

    private static final Semaphore PERMITS = new Semaphore(MOST);
    private static final ConcurrentLinkedDeque<GrowingBytes> IDLE = new ConcurrentLinkedDeque<>();

    private ScratchBytes() {}

    /** Returns an empty buffer; waits while all are lent. Each is lent for one batch only. */
    static GrowingBytes take() {
      PERMITS.acquireUninterruptibly();
      GrowingBytes idle = IDLE.pollFirst();
      return idle == null
          ? new GrowingBytes(INITIAL_BYTES, RecordBatch.MAX_UNCOMPRESSED_BYTES)
          : idle;
    }

    /** Takes a buffer back, whose bytes are no longer used. */
    static void giveBack(GrowingBytes scratch) {
      if (scratch.array().length <= KEPT_BYTES) {
        scratch.setLength(0);
        IDLE.addFirst(scratch);
      }
      PERMITS.release();
    }
  }
}
