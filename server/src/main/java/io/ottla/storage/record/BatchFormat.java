package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * The field positions of a v2 record batch. Integers are big-endian.
 *
 * <pre>{@code
 * position  bytes  field
 *        0      8  baseOffset              assigned on append
 *        8      4  batchLength             number of bytes after this field
 *       12      4  partitionLeaderEpoch    assigned on append
 *       16      1  magic                   2
 *       17      4  crc                     CRC32C of everything from `attributes` to the end
 *       21      2  attributes              bits 0-2 compression, 3 log append time,
 *                                          4 transactional, 5 control
 *       23      4  lastOffsetDelta
 *       27      8  baseTimestamp           timestamp of the first record
 *       35      8  maxTimestamp
 *       43      8  producerId              -1: none
 *       51      2  producerEpoch
 *       53      4  baseSequence
 *       57      4  recordCount
 *       61      …  records, compressed together
 *
 * record: varint length | attributes (1) | varint timestampDelta | varint offsetDelta
 *         | varint keyLength (-1: null) key | varint valueLength value
 *         | varint headerCount, each: varint nameLength name | varint valueLength value
 * }</pre>
 *
 * <p>See "Record Batch" in the Kafka protocol documentation. Varints are zigzag-encoded, as in
 * Protocol Buffers.
 */
public final class BatchFormat {
  public static final int BASE_OFFSET = 0;
  public static final int LENGTH = 8;
  public static final int LEADER_EPOCH = 12;
  public static final int MAGIC = 16;
  static final int CRC = 17;
  static final int ATTRIBUTES = 21;
  public static final int LAST_OFFSET_DELTA = 23;
  static final int BASE_TIMESTAMP = 27;
  public static final int MAX_TIMESTAMP = 35;
  public static final int PRODUCER_ID = 43;
  static final int PRODUCER_EPOCH = 51;
  static final int BASE_SEQUENCE = 53;
  static final int RECORD_COUNT = 57;
  public static final int HEADER_BYTES = 61;

  /**
   * The size of the {@code baseOffset} and {@code batchLength} fields, which {@code batchLength}
   * does not include.
   */
  static final int LOG_OVERHEAD = 12;

  /**
   * The maximum size of a stored batch. Neither a journal entry nor a compaction can produce a
   * larger one, so a greater length is treated as corruption before any memory is allocated for it.
   */
  public static final int MAX_BATCH_BYTES = 4 << 20;

  public static final byte CURRENT_MAGIC = 2;
  static final int COMPRESSION_MASK = 0x07;
  static final int LOG_APPEND_TIME_FLAG = 0x08;
  static final int TRANSACTIONAL_FLAG = 0x10;
  static final int CONTROL_FLAG = 0x20;

  private BatchFormat() {}

  /**
   * Returns the total size of the batch that starts at {@code position}, according to its header.
   *
   * @return the size in bytes, or 0 if the buffer does not contain a complete header
   * @throws CorruptBatchException if the length or the magic byte is invalid
   */
  public static int sizeBytesAt(ByteBuffer bytes, int position) throws CorruptBatchException {
    if (bytes.limit() - position < HEADER_BYTES) {
      return 0;
    }
    int length = bytes.getInt(position + LENGTH);
    if (length < HEADER_BYTES - LOG_OVERHEAD || length > MAX_BATCH_BYTES - LOG_OVERHEAD) {
      throw new CorruptBatchException("invalid batch length %d".formatted(length));
    }
    byte magic = bytes.get(position + MAGIC);
    if (magic != CURRENT_MAGIC) {
      throw new CorruptBatchException("invalid magic byte %d, expected 2".formatted(magic));
    }
    return length + LOG_OVERHEAD;
  }
}
