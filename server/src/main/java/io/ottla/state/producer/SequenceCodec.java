package io.ottla.state.producer;

import io.ottla.state.producer.SequenceDedupToken.Mark;
import java.nio.ByteBuffer;

/**
 * Delta-encodes a list of items, each a sequence number and its {@link SequenceProgress}.
 * Stateless; a {@link SequenceReader} is not thread-safe.
 *
 * <p>Each field in brackets is a varint, and is omitted if its flag is set.
 *
 * <pre>{@code
 * byte flags | [sequence] | [line] | long checksum | [firstOffset] | [span] | [count]
 * | [timestampMs] | [partitions]
 *
 * flag  field        value if omitted          otherwise encoded as
 *    1  sequence     previous sequence + 1     delta from previous sequence
 *    2  line         count - 1                 the value
 *    4  firstOffset  previous lastOffset + 1   delta from previous lastOffset + 1
 *    8  span         count - 1                 lastOffset - firstOffset
 *   16  count        1                         the value
 *   32  timestampMs  previous timestampMs      delta from previous timestampMs
 *   64  partitions   previous partitionCount   the value
 * }</pre>
 *
 * Varints are zigzag-encoded with 7 bits per byte, low bits first, so small values of either sign
 * take one byte. The first item is relative to sequence -1, last offset -1, timestamp 0 and 0
 * partitions. Arithmetic wraps on overflow, so the encoding is lossless for all values. A
 * single-event request typically takes 10 to 15 bytes.
 */
final class SequenceCodec {
  /** The maximum encoded size of one item. */
  static final int MAX_ITEM_BYTES = 1 + Long.BYTES + 7 * 10;

  private static final int NEXT_SEQUENCE = 1;
  private static final int LINE_IS_LAST = 2;
  private static final int NEXT_OFFSET = 4;
  private static final int NO_GAPS = 8;
  private static final int ONE_EVENT = 16;
  private static final int SAME_TIMESTAMP = 32;
  private static final int SAME_PARTITION_COUNT = 64;
  private static final int ALL_FLAGS = 127;

  private SequenceCodec() {}

  /** The values relative to which the next item is encoded. Immutable. */
  record DeltaBase(long sequence, long nextOffset, long timestampMs, int partitionCount) {
    /** The base for the first item. */
    static final DeltaBase INITIAL = new DeltaBase(-1, 0, 0, 0);

    static DeltaBase of(long sequence, SequenceProgress progress) {
      return new DeltaBase(
          sequence, progress.lastOffset() + 1, progress.timestampMs(), progress.partitionCount());
    }
  }

  /** Writes one item. {@code out} must have at least {@link #MAX_ITEM_BYTES} remaining. */
  static void write(DeltaBase base, long sequence, SequenceProgress progress, ByteBuffer out) {
    long line = progress.mark().line();
    long count = progress.count();
    long span = progress.lastOffset() - progress.firstOffset();
    int flags =
        flag(NEXT_SEQUENCE, sequence == base.sequence() + 1)
            | flag(LINE_IS_LAST, line == count - 1)
            | flag(NEXT_OFFSET, progress.firstOffset() == base.nextOffset())
            | flag(NO_GAPS, span == count - 1)
            | flag(ONE_EVENT, count == 1)
            | flag(SAME_TIMESTAMP, progress.timestampMs() == base.timestampMs())
            | flag(SAME_PARTITION_COUNT, progress.partitionCount() == base.partitionCount());
    out.put((byte) flags);
    writeUnlessFlagged(flags, NEXT_SEQUENCE, sequence - base.sequence(), out);
    writeUnlessFlagged(flags, LINE_IS_LAST, line, out);
    out.putLong(progress.mark().checksum());
    writeUnlessFlagged(flags, NEXT_OFFSET, progress.firstOffset() - base.nextOffset(), out);
    writeUnlessFlagged(flags, NO_GAPS, span, out);
    writeUnlessFlagged(flags, ONE_EVENT, count, out);
    writeUnlessFlagged(flags, SAME_TIMESTAMP, progress.timestampMs() - base.timestampMs(), out);
    writeUnlessFlagged(flags, SAME_PARTITION_COUNT, progress.partitionCount(), out);
  }

  private static int flag(int flag, boolean isSet) {
    return isSet ? flag : 0;
  }

  private static void writeUnlessFlagged(int flags, int flag, long value, ByteBuffer out) {
    if ((flags & flag) == 0) {
      long zigzag = value << 1 ^ value >> 63;
      while ((zigzag & ~0x7fL) != 0) {
        out.put((byte) (zigzag | 0x80));
        zigzag >>>= 7;
      }
      out.put((byte) zigzag);
    }
  }

  /**
   * A cursor over encoded items. On malformed input, it may throw {@code BufferUnderflowException}
   * or return arbitrary values.
   */
  static final class SequenceReader {
    private final ByteBuffer in;
    private long sequence = DeltaBase.INITIAL.sequence();
    private long line;
    private long checksum;
    private long firstOffset;
    private long lastOffset = DeltaBase.INITIAL.nextOffset() - 1;
    private long count;
    private long timestampMs;
    private int partitionCount;

    SequenceReader(byte[] bytes, int sizeBytes) {
      this.in = ByteBuffer.wrap(bytes, 0, sizeBytes);
    }

    /**
     * Advances to the next item. Returns false at the end of the input, or if the item has unknown
     * flags.
     */
    boolean next() {
      if (!in.hasRemaining()) {
        return false;
      }
      int flags = in.get();
      sequence += hasFlag(flags, NEXT_SEQUENCE) ? 1 : readVarint();
      boolean lineIsLast = hasFlag(flags, LINE_IS_LAST);
      line = lineIsLast ? 0 : readVarint();
      checksum = in.getLong();
      firstOffset = lastOffset + 1 + (hasFlag(flags, NEXT_OFFSET) ? 0 : readVarint());
      boolean noGaps = hasFlag(flags, NO_GAPS);
      long span = noGaps ? 0 : readVarint();
      count = hasFlag(flags, ONE_EVENT) ? 1 : readVarint();
      line = lineIsLast ? count - 1 : line;
      lastOffset = firstOffset + (noGaps ? count - 1 : span);
      timestampMs += hasFlag(flags, SAME_TIMESTAMP) ? 0 : readVarint();
      partitionCount = hasFlag(flags, SAME_PARTITION_COUNT) ? partitionCount : (int) readVarint();
      return (flags & ~ALL_FLAGS) == 0;
    }

    private static boolean hasFlag(int flags, int flag) {
      return (flags & flag) != 0;
    }

    private long readVarint() {
      long value = 0;
      int shift = 0;
      byte nextByte = in.get();
      while (nextByte < 0) {
        value |= (nextByte & 0x7fL) << shift;
        shift += 7;
        nextByte = in.get();
      }
      value |= (long) nextByte << shift;
      return value >>> 1 ^ -(value & 1);
    }

    /** Returns the byte position of the next item. */
    int positionBytes() {
      return in.position();
    }

    boolean isAtEnd() {
      return !in.hasRemaining();
    }

    long sequence() {
      return sequence;
    }

    SequenceProgress progress() {
      return new SequenceProgress(
          new Mark(line, checksum), firstOffset, lastOffset, count, timestampMs, partitionCount);
    }
  }
}
