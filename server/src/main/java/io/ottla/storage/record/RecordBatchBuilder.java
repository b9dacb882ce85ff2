package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds record batches one at a time, reusing its buffers. Not thread-safe.
 *
 * <p>Appending allocates memory only when the buffers grow.
 */
public final class RecordBatchBuilder {
  /** A batch is compressed only if its records exceed this size; smaller ones gain too little. */
  public static final int COMPRESSION_THRESHOLD_BYTES = 4 * 1024;

  /** gzip is tried if at least one in this many bytes is repeated. */
  private static final int BYTES_PER_REPEATED_BYTE = 8;

  private static final int INITIAL_BYTES = 1024;

  /** The timestamp of an empty batch, as in Kafka. */
  private static final long NO_TIMESTAMP = -1;

  /**
   * The size of the attributes plus the maximum sizes of the timestamp delta, the offset delta and
   * the length.
   */
  private static final int MAX_RECORD_OVERHEAD = 1 + 10 + 5 + 5;

  private final Compression compression;
  private final GrowableBuffer uncompressed = new GrowableBuffer(INITIAL_BYTES, Integer.MAX_VALUE);
  private @Nullable GrowableBuffer compressed;
  private int recordCount;
  private long decodedBytes;
  private long baseTimestampMs;
  private long maxTimestampMs;

  public RecordBatchBuilder(Compression compression) {
    this.compression = compression;
    clear();
  }

  /** Discards the appended records. */
  public void clear() {
    uncompressed.setLength(BatchFormat.HEADER_BYTES);
    recordCount = 0;
    decodedBytes = 0;
    baseTimestampMs = NO_TIMESTAMP;
    maxTimestampMs = NO_TIMESTAMP;
  }

  /**
   * Appends a record. The key and value are copied, and their buffer positions do not change.
   *
   * @param value the value, or null for a tombstone
   * @return the record's offset relative to the base offset of the batch
   * @throws IllegalStateException if the batch would exceed a limit of {@link DecodedSize}
   */
  public int append(
      long timestampMs,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers) {
    append(recordCount, timestampMs, key, value, headers);
    return recordCount - 1;
  }

  /**
   * Appends a record with an explicit offset delta, for use with {@link #buildSparse}.
   *
   * @param offsetDelta must be greater than that of the previous record
   */
  public void append(
      int offsetDelta,
      long timestampMs,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers) {
    if (recordCount == 0) {
      baseTimestampMs = timestampMs;
      maxTimestampMs = timestampMs;
    }
    long timestampDelta = timestampMs - baseTimestampMs;
    int bodyBytes =
        1
            + Varint.sizeBytes(timestampDelta)
            + Varint.sizeBytes(offsetDelta)
            + fieldsSizeBytes(key, value, headers);
    int totalBytes = Varint.sizeBytes(bodyBytes) + bodyBytes;
    long addedBytes = DecodedSize.of(totalBytes, 1, headers.size());
    if (addedBytes > DecodedSize.MAX_BYTES - decodedBytes
        || headers.size() > DecodedSize.MAX_HEADERS) {
      throw new IllegalStateException("the batch would exceed the limits on its decoded size");
    }
    decodedBytes += addedBytes;
    int start = uncompressed.length();
    byte[] array = uncompressed.reserve(totalBytes);
    int position = Varint.put(array, start, bodyBytes);
    array[position++] = 0;
    position = Varint.put(array, position, timestampDelta);
    position = Varint.put(array, position, offsetDelta);
    position = putField(array, position, key);
    position = putField(array, position, value);
    position = putHeaders(array, position, headers);
    uncompressed.setLength(position);
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    recordCount++;
  }

  /** Returns whether the batch is certain to stay within {@link DecodedSize#MAX_BYTES}. */
  public boolean hasSpaceFor(
      @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
    long addedBytes = DecodedSize.of(maxRecordSizeBytes(key, value, headers), 1, headers.size());
    return addedBytes <= DecodedSize.MAX_BYTES - decodedBytes;
  }

  public int recordCount() {
    return recordCount;
  }

  /** Returns the uncompressed size of the appended records, excluding the batch header. */
  public int uncompressedSizeBytes() {
    return uncompressed.length() - BatchFormat.HEADER_BYTES;
  }

  /**
   * Builds the batch and resets the builder. The batch has base offset 0, leader epoch -1 and no
   * producer id. It is compressed only if its records exceed {@link #COMPRESSION_THRESHOLD_BYTES}
   * and compression reduces their size. gzip is not tried if they have few {@link Repetitions}; the
   * other codecs pass over such input quickly.
   *
   * @return a new buffer, owned by the caller
   * @throws IllegalStateException if no record has been appended
   */
  public ByteBuffer build() {
    return build(false);
  }

  /**
   * Like {@link #build()}.
   *
   * @param mustBeSmall whether to try gzip in any case, because the batch is subject to a size
   *     limit
   */
  public ByteBuffer build(boolean mustBeSmall) {
    if (recordCount == 0) {
      throw new IllegalStateException("cannot build a batch without records");
    }
    boolean mayCompress = mustBeSmall || compression != Compression.GZIP || isWorthGzip();
    return build(recordCount, mayCompress, /* isRewrite= */ false);
  }

  private boolean isWorthGzip() {
    int recordsBytes = uncompressedSizeBytes();
    return recordsBytes > COMPRESSION_THRESHOLD_BYTES
        && Repetitions.atLeast(
            recordsBytes / BYTES_PER_REPEATED_BYTE,
            ByteBuffer.wrap(uncompressed.array(), BatchFormat.HEADER_BYTES, recordsBytes));
  }

  /**
   * Like {@link #build()}, but the batch spans {@code offsetCount} offsets, some or all of which
   * may have no record. The timestamps of an empty batch are -1. gzip is always tried, so that a
   * rewritten batch does not grow. Each replica that builds it gets the same bytes.
   */
  public ByteBuffer buildSparse(int offsetCount) {
    return build(offsetCount, /* mayCompress= */ true, /* isRewrite= */ true);
  }

  private ByteBuffer build(int offsetCount, boolean mayCompress, boolean isRewrite) {
    GrowableBuffer output = uncompressed;
    Compression actualCompression = Compression.NONE;
    int recordsBytes = uncompressedSizeBytes();
    if (mayCompress
        && compression != Compression.NONE
        && recordsBytes > COMPRESSION_THRESHOLD_BYTES) {
      GrowableBuffer candidate = compress(recordsBytes, isRewrite);
      if (candidate.length() < uncompressed.length()) {
        output = candidate;
        actualCompression = compression;
      }
    }
    ByteBuffer batch = ByteBuffer.allocate(output.length());
    batch.put(output.array(), 0, output.length()).flip();
    writeHeader(batch, actualCompression, offsetCount - 1);
    clear();
    return batch;
  }

  /**
   * Returns an upper bound on the uncompressed size of a record. The key, value and headers are
   * measured exactly; the length, offset delta and timestamp delta are counted at their maximum
   * size.
   */
  public static int maxRecordSizeBytes(
      @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
    return MAX_RECORD_OVERHEAD + fieldsSizeBytes(key, value, headers);
  }

  private GrowableBuffer compress(int recordsBytes, boolean isRewrite) {
    if (compressed == null) {
      compressed = new GrowableBuffer(recordsBytes / 2, Integer.MAX_VALUE);
    }
    compressed.setLength(0);
    compressed.reserve(BatchFormat.HEADER_BYTES);
    compressed.setLength(BatchFormat.HEADER_BYTES);
    Codec codec = Codec.of(compression);
    if (isRewrite) {
      codec.compress(uncompressed.array(), BatchFormat.HEADER_BYTES, recordsBytes, compressed);
    } else {
      codec.compressOnce(uncompressed.array(), BatchFormat.HEADER_BYTES, recordsBytes, compressed);
    }
    return compressed;
  }

  private void writeHeader(ByteBuffer batch, Compression actualCompression, int lastOffsetDelta) {
    batch.putLong(BatchFormat.BASE_OFFSET, 0);
    batch.putInt(BatchFormat.LENGTH, batch.limit() - BatchFormat.LOG_OVERHEAD);
    batch.putInt(BatchFormat.LEADER_EPOCH, -1);
    batch.put(BatchFormat.MAGIC, BatchFormat.CURRENT_MAGIC);
    batch.putShort(BatchFormat.ATTRIBUTES, (short) actualCompression.id());
    batch.putInt(BatchFormat.LAST_OFFSET_DELTA, lastOffsetDelta);
    batch.putLong(BatchFormat.BASE_TIMESTAMP, baseTimestampMs);
    batch.putLong(BatchFormat.MAX_TIMESTAMP, maxTimestampMs);
    batch.putLong(BatchFormat.PRODUCER_ID, -1);
    batch.putShort(BatchFormat.PRODUCER_EPOCH, (short) -1);
    batch.putInt(BatchFormat.BASE_SEQUENCE, -1);
    batch.putInt(BatchFormat.RECORD_COUNT, recordCount);
    batch.putInt(BatchFormat.CRC, RecordBatch.checksum(batch, 0, batch.limit()));
  }

  private static int fieldsSizeBytes(
      @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
    int size = fieldSizeBytes(key) + fieldSizeBytes(value) + Varint.sizeBytes(headers.size());
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      int nameBytes = HeaderNameEncoder.sizeBytes(header.name());
      size += Varint.sizeBytes(nameBytes) + nameBytes;
      int valueBytes = header.value() == null ? -1 : header.value().length;
      size += Varint.sizeBytes(valueBytes) + Math.max(0, valueBytes);
    }
    return size;
  }

  private static int fieldSizeBytes(@Nullable ByteBuffer field) {
    return field == null
        ? Varint.sizeBytes(-1)
        : Varint.sizeBytes(field.remaining()) + field.remaining();
  }

  private static int putField(byte[] array, int start, @Nullable ByteBuffer field) {
    if (field == null) {
      return Varint.put(array, start, -1);
    }
    int length = field.remaining();
    int position = Varint.put(array, start, length);
    field.get(field.position(), array, position, length);
    return position + length;
  }

  private static int putHeaders(byte[] array, int start, List<Header> headers) {
    int position = Varint.put(array, start, headers.size());
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      position = Varint.put(array, position, HeaderNameEncoder.sizeBytes(header.name()));
      position = HeaderNameEncoder.put(array, position, header.name());
      byte[] value = header.value();
      if (value == null) {
        position = Varint.put(array, position, -1);
      } else {
        position = Varint.put(array, position, value.length);
        System.arraycopy(value, 0, array, position, value.length);
        position += value.length;
      }
    }
    return position;
  }

  /** Encodes header names as UTF-8, with an allocation-free path for the common ASCII case. */
  private static final class HeaderNameEncoder {
    static int sizeBytes(String text) {
      return isAscii(text) ? text.length() : text.getBytes(StandardCharsets.UTF_8).length;
    }

    static int put(byte[] array, int start, String text) {
      if (!isAscii(text)) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        System.arraycopy(bytes, 0, array, start, bytes.length);
        return start + bytes.length;
      }
      for (int i = 0; i < text.length(); i++) {
        array[start + i] = (byte) text.charAt(i);
      }
      return start + text.length();
    }

    private static boolean isAscii(String text) {
      for (int i = 0; i < text.length(); i++) {
        if (text.charAt(i) >= 0x80) {
          return false;
        }
      }
      return true;
    }
  }
}
