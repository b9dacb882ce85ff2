package io.ottla.storage.log;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.GrowingBytes;
import io.ottla.storage.record.Varint;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The offsets that stay when a log is compacted, from a first offset on. They are stored as
 * alternating runs of offsets that stay and offsets that go. Behind the last run all offsets stay.
 * Immutable.
 *
 * <pre>{@code
 * pairs of varint keptOffsets | varint goingOffsets        zigzag; only the first may be 0
 * }</pre>
 *
 * Offsets without a record belong to the run around them, so there are never more runs than
 * records.
 */
public final class KeptOffsets {
  /** The maximum size of {@link #bytes}. */
  public static final int MAX_BYTES = 512 * 1024;

  private static final int LARGEST_PAIR_BYTES = 10;

  private final ByteBuffer runs;

  private KeptOffsets(ByteBuffer runs) {
    this.runs = runs;
  }

  /** Reads the result of {@link #bytes}, without a copy; empty if the bytes are not valid runs. */
  public static Optional<KeptOffsets> of(ByteBuffer bytes) {
    if (bytes.remaining() > MAX_BYTES) {
      return Optional.empty();
    }
    KeptOffsets kept = new KeptOffsets(bytes.slice().asReadOnlyBuffer());
    ByteBuffer in = kept.bytes();
    long offsets = 0;
    try {
      while (in.hasRemaining()) {
        boolean first = in.position() == 0;
        long keptRun = Varint.read(in);
        long goingRun = Varint.read(in);
        boolean possible =
            keptRun >= (first ? 0 : 1)
                && goingRun >= 1
                && keptRun <= Integer.MAX_VALUE
                && goingRun <= Integer.MAX_VALUE;
        offsets += keptRun + goingRun;
        if (!possible || offsets > Integer.MAX_VALUE) {
          return Optional.empty();
        }
      }
    } catch (CorruptBatchException e) {
      return Optional.empty();
    }
    return Optional.of(kept);
  }

  /** The encoded runs, as a read-only buffer with a position of its own. */
  public ByteBuffer bytes() {
    return runs.duplicate();
  }

  /** Returns a cursor over the offsets from {@code firstOffset} on. The cursor has one owner. */
  OffsetScan from(long firstOffset) {
    return new OffsetScan(bytes(), firstOffset);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeptOffsets kept && runs.equals(kept.runs);
  }

  @Override
  public int hashCode() {
    return runs.hashCode();
  }

  @Override
  public String toString() {
    return "KeptOffsets[bytes=" + runs.remaining() + "]";
  }

  /** Answers for ascending offsets, in one pass over the runs. */
  static final class OffsetScan {
    private final ByteBuffer in;
    private long runNextOffset;
    private boolean keeps;

    private OffsetScan(ByteBuffer in, long firstOffset) {
      this.in = in;
      this.runNextOffset = firstOffset;
    }

    /**
     * Returns whether the offset stays.
     *
     * @param offset not below any offset asked for before
     */
    boolean keeps(long offset) {
      while (runNextOffset <= offset) {
        keeps = !keeps;
        runNextOffset = in.hasRemaining() ? runNextOffset + next() : Long.MAX_VALUE;
      }
      return keeps;
    }

    /** Returns whether all of {@code [offset, nextOffset)} stay. */
    boolean keepsAll(long offset, long nextOffset) {
      return keeps(offset) && runNextOffset >= nextOffset;
    }

    private long next() {
      try {
        return Varint.read(in);
      } catch (CorruptBatchException e) {
        throw new IllegalStateException("checked when it was made", e);
      }
    }
  }

  /** Builds the runs, record by record. Has one owner. */
  public static final class Builder {
    private final GrowingBytes runs = new GrowingBytes(64, MAX_BYTES);
    private long runOffset;
    private long goingFrom = -1;
    private long goingNext;

    public Builder(long firstOffset) {
      this.runOffset = firstOffset;
    }

    /** Notes that the next record stays; its offset is above all earlier ones. */
    public void keep(long offset) {
      if (goingFrom >= 0) {
        goingNext = offset;
        endRun();
      }
    }

    /**
     * Notes that the next record goes; its offset is above all earlier ones.
     *
     * @return false if there is no room to note it, so that the record stays
     */
    public boolean remove(long offset) {
      if (goingFrom < 0) {
        if (!runs.hasRoomFor(LARGEST_PAIR_BYTES)) {
          return false;
        }
        goingFrom = offset;
      }
      goingNext = offset + 1;
      return true;
    }

    /** Returns the noted offsets; the builder cannot be used again. */
    public KeptOffsets build() {
      if (goingFrom >= 0) {
        endRun();
      }
      return new KeptOffsets(runs.view().asReadOnlyBuffer());
    }

    private void endRun() {
      byte[] array = runs.reserve(LARGEST_PAIR_BYTES);
      int at = Varint.put(array, runs.length(), goingFrom - runOffset);
      runs.setLength(Varint.put(array, at, goingNext - goingFrom));
      runOffset = goingNext;
      goingFrom = -1;
    }
  }
}
