package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * Reads the fields of uncompressed records, with a bounds check on every length. Operates directly
 * on an array, because field decoding is a large part of the cost of a read. Not thread-safe.
 */
abstract class RecordFieldReader {
  private static final int MIN_RECORD_BYTES = 7;

  byte[] bytes = {};
  int end;

  /** The position of the next field; at most {@link #end}. */
  int position;

  /** The decoded size of the input, counting only the headers that have been checked. */
  private long decodedBytes;

  /** Starts reading uncompressed records, which must not be modified afterwards. */
  final void setInput(ByteBuffer uncompressed) {
    if (uncompressed.hasArray()) {
      bytes = uncompressed.array();
      position = uncompressed.arrayOffset() + uncompressed.position();
    } else {
      bytes = new byte[uncompressed.remaining()];
      position = 0;
      uncompressed.get(uncompressed.position(), bytes);
    }
    end = position + uncompressed.remaining();
  }

  /**
   * Checks that the input, which must be unread, can hold {@code count} records and is then within
   * {@link DecodedSize#MAX_BYTES}.
   */
  final void checkRecordCount(int count) throws CorruptBatchException {
    if ((long) count * MIN_RECORD_BYTES > end - position) {
      throw new CorruptBatchException(
          "%d records cannot fit in %d bytes".formatted(count, end - position));
    }
    addDecodedBytes(DecodedSize.of(end - position, count, 0));
  }

  /** Reads a record's header count, and checks it against the limits of {@link DecodedSize}. */
  final int checkHeaderCount() throws CorruptBatchException {
    int count = readVarint();
    if (count < 0 || count > end - position) {
      throw new CorruptBatchException("invalid header count " + count);
    }
    if (count > DecodedSize.MAX_HEADERS) {
      throw new CorruptBatchException.TooLarge(
          "a record has %d headers, which exceeds the limit of %d"
              .formatted(count, DecodedSize.MAX_HEADERS));
    }
    addDecodedBytes(DecodedSize.of(0, 0, count));
    return count;
  }

  final void addDecodedBytes(long addedBytes) throws CorruptBatchException.TooLarge {
    decodedBytes += addedBytes;
    if (decodedBytes > DecodedSize.MAX_BYTES) {
      throw new CorruptBatchException.TooLarge(
          "the uncompressed records, with an overhead for each record and header, exceed %d bytes"
              .formatted(DecodedSize.MAX_BYTES));
    }
  }

  /** Skips a length-prefixed field and returns its length, which is negative for null. */
  final int skipField() throws CorruptBatchException {
    int length = readVarint();
    if (length > end - position) {
      throw new CorruptBatchException(
          "field length %d exceeds the remaining bytes".formatted(length));
    }
    position += Math.max(length, 0);
    return length;
  }

  /** Skips the name of a header and returns its length. */
  final int skipHeaderName() throws CorruptBatchException {
    int length = skipField();
    if (length < 0) {
      throw new CorruptBatchException("a header name is null");
    }
    return length;
  }

  final int readVarint() throws CorruptBatchException {
    long value = readVarlong();
    if (value != (int) value) {
      throw new CorruptBatchException("varint exceeds 32 bits");
    }
    return (int) value;
  }

  final long readVarlong() throws CorruptBatchException {
    byte first = readByte();
    if (first >= 0) {
      return (first >>> 1) ^ -(first & 1L);
    }
    long raw = first & 0x7f;
    for (int shift = 7; shift < 64; shift += 7) {
      byte next = readByte();
      raw |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    throw new CorruptBatchException("varint exceeds 64 bits");
  }

  final byte readByte() throws CorruptBatchException {
    if (position >= end) {
      throw new CorruptBatchException("the record is truncated");
    }
    return bytes[position++];
  }
}
