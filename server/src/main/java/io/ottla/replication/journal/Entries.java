package io.ottla.replication.journal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Parses entries from the raw bytes of a journal segment. Stateless.
 *
 * <h2>Segment format (defined by Ratis)</h2>
 *
 * <pre>{@code
 * segment:       "RaftLog1" | entry | entry | …
 * entry:         length varint | LogEntryProto | crc32c of both i32
 * LogEntryProto: term | index | Envelope (first field of a state machine entry) | …
 * }</pre>
 */
final class Entries {
  static final byte[] MAGIC = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

  /** Maximum length of an entry including framing. A larger length indicates corruption. */
  static final int MAX_LENGTH = JournalScan.MAX_ENTRY_BYTES + 1024;

  private static final byte TERM_TAG = 0x08;
  private static final byte INDEX_TAG = 0x10;
  private static final byte STATE_MACHINE_ENTRY_TAG = 0x1a;
  private static final byte LOG_DATA_TAG = 0x0a;

  private Entries() {}

  /**
   * The header fields of an entry.
   *
   * @param stamp the {@link Envelope} stamp, or empty for a configuration entry, which has no
   *     envelope
   * @param commitIndex the leader's commit index when it created the entry, or -1 without an
   *     envelope
   * @param wallTimeMs the leader's time when it created the entry, or empty without an envelope
   * @param nextPosition the byte position of the next entry
   */
  record EntryHeader(
      long term,
      long index,
      OptionalLong stamp,
      long commitIndex,
      OptionalLong wallTimeMs,
      int nextPosition) {}

  /**
   * Criteria for an entry header, which are cheap to test before computing the checksum. All bounds
   * are inclusive.
   *
   * @param stamp the required stamp, or empty to accept any
   */
  record EntryFilter(long minIndex, long maxIndex, long minTerm, long maxTerm, OptionalLong stamp) {
    static EntryFilter index(long index) {
      return new EntryFilter(index, index, 0, Long.MAX_VALUE, OptionalLong.empty());
    }

    private boolean matches(EntryHeader entry) {
      return entry.index() >= minIndex
          && entry.index() <= maxIndex
          && entry.term() >= minTerm
          && entry.term() <= maxTerm
          && (stamp.isEmpty() || stamp.equals(entry.stamp()));
    }
  }

  static boolean startsWithMagic(byte[] bytes) {
    return bytes.length >= MAGIC.length
        && Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  /** Returns the entry at the given position if it matches the filter and has a valid checksum. */
  static Optional<EntryHeader> readIntact(byte[] bytes, int position, EntryFilter filter) {
    return readUnverified(bytes, position, filter)
        .filter(entry -> isIntact(bytes, position, entry));
  }

  /**
   * Returns what appears to be an entry at the given position if it matches the filter. Only {@link
   * #isIntact} can confirm that it is a real entry.
   */
  static Optional<EntryHeader> readUnverified(byte[] bytes, int position, EntryFilter filter) {
    VarintReader in = new VarintReader(bytes, position);
    int length = readLength(in);
    if (length <= 0 || in.position + (long) length + Integer.BYTES > bytes.length) {
      return Optional.empty();
    }
    return Optional.ofNullable(readHeader(in, in.position + length)).filter(filter::matches);
  }

  /** Returns whether the entry's checksum is valid. */
  static boolean isIntact(byte[] bytes, int position, EntryHeader entry) {
    int end = entry.nextPosition() - Integer.BYTES;
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, position, end - position);
    return ByteBuffer.wrap(bytes).getInt(end) == (int) checksum.getValue();
  }

  /**
   * Returns the end position implied by the length prefix of a possibly corrupt entry, or {@code
   * position} if the length is invalid.
   */
  static int declaredEndPosition(byte[] bytes, int position) {
    VarintReader in = new VarintReader(bytes, position);
    int length = readLength(in);
    return length <= 0
        ? position
        : (int) Math.min(bytes.length, in.position + (long) length + Integer.BYTES);
  }

  private static int readLength(VarintReader in) {
    long length = in.readVarint();
    return length <= 0 || length > MAX_LENGTH ? 0 : (int) length;
  }

  /**
   * Parses an entry header, or returns null if the bytes are not one. Protobuf omits numeric fields
   * whose value is 0.
   */
  private static @Nullable EntryHeader readHeader(VarintReader in, int end) {
    if (!in.tryConsume(TERM_TAG)) {
      return null;
    }
    long term = in.readVarint();
    long index = in.tryConsume(INDEX_TAG) ? in.readVarint() : 0;
    if (term < 0 || index < 0) {
      return null;
    }
    int nextPosition = end + Integer.BYTES;
    if (in.tryConsume(STATE_MACHINE_ENTRY_TAG)
        && in.readVarint() > 0
        && in.tryConsume(LOG_DATA_TAG)) {
      long dataBytes = in.readVarint();
      int dataPosition = in.position;
      byte version = dataPosition < end ? in.bytes[dataPosition] : 0;
      if (version == Envelope.VERSION
          && dataBytes >= Envelope.HEADER_BYTES
          && dataBytes <= end - dataPosition) {
        ByteBuffer data = ByteBuffer.wrap(in.bytes);
        OptionalLong stamp = OptionalLong.of(data.getLong(dataPosition + Envelope.STAMP_POSITION));
        long commitIndex = data.getLong(dataPosition + 1 + Long.BYTES);
        long wallTimeMs = data.getLong(dataPosition + Envelope.WALL_TIME_POSITION);
        return new EntryHeader(
            term, index, stamp, commitIndex, OptionalLong.of(wallTimeMs), nextPosition);
      }
    }
    return new EntryHeader(
        term, index, OptionalLong.empty(), -1, OptionalLong.empty(), nextPosition);
  }

  /**
   * Reads Protobuf tags and varints sequentially. A malformed or truncated varint is returned as
   * -1.
   */
  private static final class VarintReader {
    final byte[] bytes;
    int position;

    VarintReader(byte[] bytes, int position) {
      this.bytes = bytes;
      this.position = position;
    }

    boolean tryConsume(byte tag) {
      if (position < bytes.length && bytes[position] == tag) {
        position++;
        return true;
      }
      return false;
    }

    long readVarint() {
      long value = 0;
      for (int shift = 0; shift < Long.SIZE && position < bytes.length; shift += 7) {
        byte next = bytes[position++];
        value |= (long) (next & 0x7f) << shift;
        if (next >= 0) {
          return value;
        }
      }
      return -1;
    }
  }
}
