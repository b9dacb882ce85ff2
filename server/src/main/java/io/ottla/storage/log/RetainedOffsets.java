package io.ottla.storage.log;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.GrowableBuffer;
import io.ottla.storage.record.Varint;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The offsets that a compaction or an erasure retains, relative to a first offset. They are
 * run-length encoded as alternating runs of retained and removed offsets. All offsets after the
 * last run are retained. Immutable.
 *
 * <pre>{@code
 * pairs of: varint retainedCount | varint removedCount    zigzag; only the first may be 0
 * }</pre>
 *
 * <p>Offsets without a record may be merged into the surrounding run, so a compaction has no more
 * runs than records.
 */
public final class RetainedOffsets {
  /** The maximum size of {@link #bytes}. */
  public static final int MAX_BYTES = 512 * 1024;

  /** Retains every offset. */
  static final RetainedOffsets ALL = new RetainedOffsets(ByteBuffer.allocate(0));

  /** Decodes a copy, because an unfinished erasure keeps it for longer than its entry exists. */
  public static final BinaryCodec<RetainedOffsets> CODEC =
      BinaryCodec.of(
          RetainedOffsets.class,
          (offsets, out) -> out.putBytes(offsets.bytes()),
          in ->
              decode(ByteBuffer.wrap(StandardCodecs.readBytes(in)))
                  .orElseThrow(() -> new CorruptEntryException("malformed retained offsets")));

  private static final int MAX_PAIR_BYTES = 10;

  private final ByteBuffer runs;

  private RetainedOffsets(ByteBuffer runs) {
    this.runs = runs;
  }

  /**
   * Wraps the output of {@link #bytes} without copying it. Returns empty if the encoding is
   * invalid.
   */
  public static Optional<RetainedOffsets> decode(ByteBuffer bytes) {
    if (bytes.remaining() > MAX_BYTES) {
      return Optional.empty();
    }
    RetainedOffsets retained = new RetainedOffsets(bytes.slice().asReadOnlyBuffer());
    ByteBuffer in = retained.bytes();
    long offsetCount = 0;
    try {
      while (in.hasRemaining()) {
        boolean isFirst = in.position() == 0;
        long retainedCount = Varint.read(in);
        long removedCount = Varint.read(in);
        boolean valid =
            retainedCount >= (isFirst ? 0 : 1)
                && removedCount >= 1
                && retainedCount <= Integer.MAX_VALUE
                && removedCount <= Integer.MAX_VALUE;
        offsetCount += retainedCount + removedCount;
        if (!valid || offsetCount > Integer.MAX_VALUE) {
          return Optional.empty();
        }
      }
    } catch (CorruptBatchException e) {
      return Optional.empty();
    }
    return Optional.of(retained);
  }

  /** Returns the encoded runs as a read-only buffer with an independent position. */
  public ByteBuffer bytes() {
    return runs.duplicate();
  }

  /** Returns the removed offsets in ascending order, including those without a record. */
  public LongStream removedOffsets(long firstOffset) {
    Cursor cursor = cursor(firstOffset);
    return LongStream.iterate(
        cursor.nextRemoved(firstOffset),
        offset -> offset != Long.MAX_VALUE,
        offset -> cursor.nextRemoved(offset + 1));
  }

  /** Returns a cursor whose first run starts at {@code firstOffset}. */
  Cursor cursor(long firstOffset) {
    return new Cursor(bytes(), firstOffset);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RetainedOffsets that && runs.equals(that.runs);
  }

  @Override
  public int hashCode() {
    return runs.hashCode();
  }

  @Override
  public String toString() {
    return "RetainedOffsets[bytes=" + runs.remaining() + "]";
  }

  /** Looks up ascending offsets in a single pass over the runs. Not thread-safe. */
  static final class Cursor {
    private final ByteBuffer in;
    private long runEndOffset;
    private boolean inRetainedRun;

    private Cursor(ByteBuffer in, long firstOffset) {
      this.in = in;
      this.runEndOffset = firstOffset;
    }

    /**
     * Returns whether an offset is retained.
     *
     * @param offset must not be less than any offset passed before
     */
    boolean isRetained(long offset) {
      while (runEndOffset <= offset) {
        inRetainedRun = !inRetainedRun;
        runEndOffset = in.hasRemaining() ? runEndOffset + readRunLength() : Long.MAX_VALUE;
      }
      return inRetainedRun;
    }

    /** Returns whether all offsets in {@code [offset, nextOffset)} are retained. */
    boolean retainsAll(long offset, long nextOffset) {
      return isRetained(offset) && runEndOffset >= nextOffset;
    }

    /** Returns the first removed offset from this one on, or {@link Long#MAX_VALUE}. */
    private long nextRemoved(long offset) {
      return isRetained(offset) ? runEndOffset : offset;
    }

    private long readRunLength() {
      try {
        return Varint.read(in);
      } catch (CorruptBatchException e) {
        throw new IllegalStateException("failed to decode runs that were already validated", e);
      }
    }
  }

  /** Encodes the runs one record at a time. Not thread-safe. */
  public static final class Builder {
    private final GrowableBuffer runs = new GrowableBuffer(64, MAX_BYTES);
    private long retainedStart;
    private long removedStart = -1;
    private long removedEnd;

    public Builder(long firstOffset) {
      this.retainedStart = firstOffset;
    }

    /** Ends the removed run, if any, at an offset that is greater than all removed ones. */
    public void retain(long offset) {
      if (removedStart >= 0) {
        removedEnd = offset;
        writePair();
      }
    }

    /**
     * Marks a record as removed. Its offset must be greater than all previous ones.
     *
     * @return false if the encoding has reached its size limit, in which case the record is
     *     retained
     */
    public boolean remove(long offset) {
      if (removedStart < 0) {
        if (!runs.canAppend(MAX_PAIR_BYTES)) {
          return false;
        }
        removedStart = offset;
      }
      removedEnd = offset + 1;
      return true;
    }

    /** Returns the retained offsets. The builder must not be used afterwards. */
    public RetainedOffsets build() {
      if (removedStart >= 0) {
        writePair();
      }
      return new RetainedOffsets(runs.view().asReadOnlyBuffer());
    }

    private void writePair() {
      byte[] array = runs.reserve(MAX_PAIR_BYTES);
      int position = Varint.put(array, runs.length(), removedStart - retainedStart);
      runs.setLength(Varint.put(array, position, removedEnd - removedStart));
      retainedStart = removedEnd;
      removedStart = -1;
    }
  }
}
