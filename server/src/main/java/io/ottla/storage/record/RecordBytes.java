package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a batch's decompressed records, and checks every length. Has one owner. Works
 * on an array, since this is a large part of the cost of reading.
 */
abstract class RecordBytes {
  private static final int SMALLEST_RECORD_BYTES = 7;

  final byte[] bytes;
  final int end;

  /** The position of the next field, up to {@link #end}. */
  int at;

  /** A read-only view of all of {@code bytes}; keys and values are slices of this view. */
  private final ByteBuffer views;

  /**
   * @param plain the decompressed records, which nobody may change
   */
  RecordBytes(ByteBuffer plain) {
    if (plain.hasArray()) {
      this.bytes = plain.array();
      this.at = plain.arrayOffset() + plain.position();
    } else {
      this.bytes = new byte[plain.remaining()];
      plain.get(plain.position(), bytes);
    }
    this.end = at + plain.remaining();
    this.views = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
  }

  /** Checks that so many records can be in these bytes. */
  final void requireRoomFor(int count) throws CorruptBatchException {
    if ((long) count * SMALLEST_RECORD_BYTES > end - at) {
      throw new CorruptBatchException("%d records in %d bytes".formatted(count, end - at));
    }
  }

  /** Reads the headers of a record, from their count on. */
  final List<Header> headers() throws CorruptBatchException {
    int count = varint();
    if (count < 0 || count > end - at) {
      throw new CorruptBatchException(count + " headers");
    }
    if (count == 0) {
      return List.of();
    }
    List<Header> headers = new ArrayList<>(Math.min(count, 64));
    for (int i = 0; i < count; i++) {
      ByteBuffer name = bytesOrNull();
      if (name == null) {
        throw new CorruptBatchException("a header without a name");
      }
      ByteBuffer value = bytesOrNull();
      headers.add(
          new Header(
              StandardCharsets.UTF_8.decode(name).toString(), value == null ? null : copy(value)));
    }
    return List.copyOf(headers);
  }

  private static byte[] copy(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    return copy;
  }

  /** Reads a length and returns a view of that many bytes; null if the length is negative. */
  final @Nullable ByteBuffer bytesOrNull() throws CorruptBatchException {
    int length = varint();
    if (length < 0) {
      return null;
    }
    if (length > end - at) {
      throw new CorruptBatchException("a field of %d bytes is too long".formatted(length));
    }
    ByteBuffer view = views.slice(at, length);
    at += length;
    return view;
  }

  final int varint() throws CorruptBatchException {
    long value = varlong();
    if (value != (int) value) {
      throw new CorruptBatchException("a varint of more than 32 bits");
    }
    return (int) value;
  }

  final long varlong() throws CorruptBatchException {
    byte first = nextByte();
    if (first >= 0) {
      return (first >>> 1) ^ -(first & 1L);
    }
    long raw = first & 0x7f;
    for (int shift = 7; shift < 64; shift += 7) {
      byte next = nextByte();
      raw |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    throw new CorruptBatchException("a varint of more than 64 bits");
  }

  final byte nextByte() throws CorruptBatchException {
    if (at >= end) {
      throw new CorruptBatchException("the records end inside a record");
    }
    return bytes[at++];
  }
}
