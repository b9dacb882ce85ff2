package io.ottla.replication.journal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries from the bytes of a journal file. Stateless.
 *
 * <h2>Bytes of a journal file (Ratis' format)</h2>
 *
 * <pre>{@code
 * "RaftLog1" | entry | entry | … ;  entry = length varint | LogEntryProto | crc32c i32 of both
 * LogEntryProto: term, index, then of a state machine's entry first the bytes of its Envelope
 * }</pre>
 */
final class Entries {
  static final byte[] MAGIC = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

  /** The largest length of an entry with its frame. A length above it means damage. */
  static final int MAX_LENGTH = JournalScan.ENTRY_LIMIT_BYTES + 1024;

  private static final byte TERM_TAG = 0x08;
  private static final byte INDEX_TAG = 0x10;
  private static final byte STATE_MACHINE_ENTRY_TAG = 0x1a;
  private static final byte LOG_DATA_TAG = 0x0a;

  private Entries() {}

  /**
   * An intact entry.
   *
   * @param stamp empty if the entry has no envelope, which means a configuration
   * @param commitIndex the last index that the entry's leader knew to be committed, -1 without an
   *     envelope
   * @param nextPosition the position where the next entry begins
   */
  record IntactEntry(
      long term, long index, OptionalLong stamp, long commitIndex, int nextPosition) {}

  /**
   * The properties of a wanted entry. They are cheap to check before the checksum.
   *
   * @param leastIndex inclusive
   * @param mostIndex inclusive
   * @param leastTerm inclusive
   * @param mostTerm inclusive
   * @param stamp the entry's stamp, if it must have a certain one
   */
  record EntryFilter(
      long leastIndex, long mostIndex, long leastTerm, long mostTerm, OptionalLong stamp) {
    static EntryFilter index(long index) {
      return new EntryFilter(index, index, 0, Long.MAX_VALUE, OptionalLong.empty());
    }

    private boolean isMetBy(IntactEntry found) {
      return found.index() >= leastIndex
          && found.index() <= mostIndex
          && found.term() >= leastTerm
          && found.term() <= mostTerm
          && (stamp.isEmpty() || stamp.equals(found.stamp()));
    }
  }

  static boolean startWithMagic(byte[] bytes) {
    return bytes.length >= MAGIC.length
        && Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  /** Returns the intact entry at this position, if it has the wanted properties. */
  static Optional<IntactEntry> at(byte[] bytes, int position, EntryFilter wanted) {
    return beginAt(bytes, position, wanted).filter(found -> isIntact(bytes, position, found));
  }

  /**
   * Returns the entry that seems to begin at this position, if it has the wanted properties. Only
   * the checksum can tell whether it is a real entry.
   */
  static Optional<IntactEntry> beginAt(byte[] bytes, int position, EntryFilter wanted) {
    VarintReader in = new VarintReader(bytes, position);
    int length = lengthAt(in);
    if (length <= 0 || in.position + (long) length + Integer.BYTES > bytes.length) {
      return Optional.empty();
    }
    return Optional.ofNullable(header(in, in.position + length)).filter(wanted::isMetBy);
  }

  /** Returns whether the entry's checksum is right. */
  static boolean isIntact(byte[] bytes, int position, IntactEntry found) {
    int end = found.nextPosition() - Integer.BYTES;
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, position, end - position);
    return ByteBuffer.wrap(bytes).getInt(end) == (int) checksum.getValue();
  }

  /**
   * Returns the position where the entry at this position would end by its length, damaged or not.
   * Returns the position itself if there is no valid length.
   */
  static int plausibleEnd(byte[] bytes, int position) {
    VarintReader in = new VarintReader(bytes, position);
    int length = lengthAt(in);
    return length <= 0
        ? position
        : (int) Math.min(bytes.length, in.position + (long) length + Integer.BYTES);
  }

  private static int lengthAt(VarintReader in) {
    long length = in.varint();
    return length <= 0 || length > MAX_LENGTH ? 0 : (int) length;
  }

  /**
   * Reads the start of an entry. Returns null if these are not the first bytes of one. The format
   * leaves out numbers that are 0.
   */
  private static @Nullable IntactEntry header(VarintReader in, int end) {
    if (!in.take(TERM_TAG)) {
      return null;
    }
    long term = in.varint();
    long index = in.take(INDEX_TAG) ? in.varint() : 0;
    if (term < 0 || index < 0) {
      return null;
    }
    int next = end + Integer.BYTES;
    if (in.take(STATE_MACHINE_ENTRY_TAG) && in.varint() > 0 && in.take(LOG_DATA_TAG)) {
      long dataBytes = in.varint();
      int at = in.position;
      byte version = at < end ? in.bytes[at] : 0;
      if (version == Envelope.VERSION
          && dataBytes >= Envelope.HEADER_BYTES
          && dataBytes <= end - at) {
        ByteBuffer data = ByteBuffer.wrap(in.bytes);
        OptionalLong stamp = OptionalLong.of(data.getLong(at + Envelope.STAMP_POSITION));
        return new IntactEntry(term, index, stamp, data.getLong(at + 1 + Long.BYTES), next);
      }
    }
    return new IntactEntry(term, index, OptionalLong.empty(), -1, next);
  }

  /** Reads numbers one after the other. Returns -1 if there is no number. */
  private static final class VarintReader {
    final byte[] bytes;
    int position;

    VarintReader(byte[] bytes, int position) {
      this.bytes = bytes;
      this.position = position;
    }

    boolean take(byte tag) {
      if (position < bytes.length && bytes[position] == tag) {
        position++;
        return true;
      }
      return false;
    }

    long varint() {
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
