package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of uncompressed records, with a bounds check on every length. Operates directly
 * on an array, because field decoding is a large part of the cost of a read. Not thread-safe.
 */
abstract class RecordFieldReader {
  private static final int MIN_RECORD_BYTES = 7;

  final byte[] bytes;
  final int end;

  /** The position of the next field; at most {@link #end}. */
  int position;

  /** A read-only view of all of {@code bytes}; keys and values are slices of this view. */
  private final ByteBuffer readOnlyView;

  /** Creates a reader for the uncompressed records, which must not be modified afterwards. */
  RecordFieldReader(ByteBuffer uncompressed) {
    if (uncompressed.hasArray()) {
      this.bytes = uncompressed.array();
      this.position = uncompressed.arrayOffset() + uncompressed.position();
    } else {
      this.bytes = new byte[uncompressed.remaining()];
      uncompressed.get(uncompressed.position(), bytes);
    }
    this.end = position + uncompressed.remaining();
    this.readOnlyView = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
  }

  /** Checks that the remaining bytes are enough for {@code count} records of the minimum size. */
  final void checkRecordCount(int count) throws CorruptBatchException {
    if ((long) count * MIN_RECORD_BYTES > end - position) {
      throw new CorruptBatchException(
          "%d records cannot fit in %d bytes".formatted(count, end - position));
    }
  }

  /** Reads a record's header count and headers. */
  final List<Header> readHeaders() throws CorruptBatchException {
    int count = readVarint();
    if (count < 0 || count > end - position) {
      throw new CorruptBatchException("invalid header count " + count);
    }
    if (count == 0) {
      return List.of();
    }
    List<Header> headers = new ArrayList<>(Math.min(count, 64));
    for (int i = 0; i < count; i++) {
      ByteBuffer name = readNullableBytes();
      if (name == null) {
        throw new CorruptBatchException("a header name is null");
      }
      ByteBuffer value = readNullableBytes();
      headers.add(
          new Header(
              StandardCharsets.UTF_8.decode(name).toString(),
              value == null ? null : toArray(value)));
    }
    return List.copyOf(headers);
  }

  private static byte[] toArray(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    return copy;
  }

  /** Reads a length-prefixed field and returns a view of it, or null if the length is negative. */
  final @Nullable ByteBuffer readNullableBytes() throws CorruptBatchException {
    int length = readVarint();
    if (length < 0) {
      return null;
    }
    if (length > end - position) {
      throw new CorruptBatchException(
          "field length %d exceeds the remaining bytes".formatted(length));
    }
    ByteBuffer view = readOnlyView.slice(position, length);
    position += length;
    return view;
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
