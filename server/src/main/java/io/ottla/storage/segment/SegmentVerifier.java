package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Goes over a segment's batches and verifies each of them. Behind a damaged batch, it finds the
 * place where whole batches begin again. That is the end that the damaged header gives, if a batch
 * begins there. Otherwise it is the first whole batch that is followed by another batch or the
 * segment's end. Has one owner.
 *
 * <p>Each step is one whole batch or one damaged range.
 */
public final class SegmentVerifier {
  private static final int CHUNK_BYTES = 256 * 1024;

  /** The most bytes of possible batches that one search verifies. */
  private static final long MAX_SEARCHED_BYTES = 256L << 20;

  private final DiskFile file;
  private final Path path;
  private final SurveyBounds bounds;
  private final BatchVerifier judge;
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES).limit(0);
  private long chunkPositionBytes;
  private long positionBytes;
  private long offset;
  private long nextPositionBytes;
  private long nextOffset;
  private @Nullable RecordBatch batch;
  private @Nullable CorruptBatchException damage;

  /** The part of a segment that is surveyed. Immutable. */
  public record SurveyBounds(SegmentSummary summary, long nextOffset) {
    public long sizeBytes() {
      return summary.sizeBytes();
    }
  }

  /**
   * Creates a survey that begins with the batch at a position.
   *
   * @param offset the base offset that this batch must have
   */
  SegmentVerifier(
      DiskFile file,
      Path path,
      SurveyBounds bounds,
      BatchVerifier judge,
      long positionBytes,
      long offset) {
    this.file = file;
    this.path = path;
    this.bounds = bounds;
    this.judge = judge;
    this.nextPositionBytes = positionBytes;
    this.nextOffset = offset;
  }

  /** Goes to the next batch or damaged range; returns false at the end. */
  public boolean next() throws IOException {
    positionBytes = nextPositionBytes;
    offset = nextOffset;
    if (positionBytes >= bounds.sizeBytes()) {
      return false;
    }
    try {
      batch = batchAt(positionBytes, offset);
      nextPositionBytes = positionBytes + batch.sizeBytes();
      nextOffset = batch.nextOffset();
    } catch (CorruptBatchException e) {
      batch = null;
      damage = e;
      search();
    }
    return true;
  }

  public boolean isWhole() {
    return batch != null;
  }

  /** The whole batch of this step; its bytes are valid until the next step. */
  RecordBatch batch() {
    return Objects.requireNonNull(batch, "a damaged range");
  }

  public long positionBytes() {
    return positionBytes;
  }

  /** The position at which the next step begins. */
  public long nextPositionBytes() {
    return nextPositionBytes;
  }

  /** The first offset of this step. */
  public long offset() {
    return offset;
  }

  /** The first offset of the next step. */
  public long nextOffset() {
    return nextOffset;
  }

  /** The damaged range, if this step is one. */
  public DamagedRange damage() {
    SegmentSummary summary = bounds.summary();
    return new DamagedRange(
        path,
        new BatchPosition(summary.baseOffset(), summary.compactions(), positionBytes),
        nextPositionBytes - positionBytes,
        offset,
        nextOffset,
        Objects.requireNonNull(damage, "a whole batch").getMessage());
  }

  private RecordBatch batchAt(long position, long baseOffset) throws IOException {
    int size = BatchFormat.sizeBytesAt(bytesAt(position, BatchFormat.HEADER_BYTES), 0);
    if (size == 0 || size > bounds.sizeBytes() - position) {
      throw new CorruptBatchException("the file ends inside a batch");
    }
    RecordBatch found = judge.verify(bytesAt(position, size), baseOffset);
    if (found.nextOffset() > bounds.nextOffset()) {
      throw new CorruptBatchException("a batch beyond offset " + bounds.nextOffset());
    }
    return found;
  }

  /** Finds the place where whole batches begin again, and sets the start of the next step. */
  private void search() throws IOException {
    long byHeader = positionBytes + sizeByHeader();
    if (byHeader > positionBytes
        && (byHeader == bounds.sizeBytes() || isBoundary(byHeader, false))) {
      return;
    }
    long searchedBytes = 0;
    ByteBuffer window = ByteBuffer.allocate(CHUNK_BYTES);
    long from = positionBytes + 1;
    while (bounds.sizeBytes() - from >= BatchFormat.HEADER_BYTES) {
      window.clear().limit((int) Math.min(CHUNK_BYTES, bounds.sizeBytes() - from));
      int count = file.read(window, from);
      if (count < BatchFormat.HEADER_BYTES) {
        break;
      }
      int last = count - BatchFormat.HEADER_BYTES;
      for (int at = 0; at <= last; at++) {
        if (window.get(at + BatchFormat.MAGIC) == BatchFormat.CURRENT_MAGIC
            && mayBegin(window.getLong(at + BatchFormat.BASE_OFFSET))
            && searchedBytes < MAX_SEARCHED_BYTES) {
          searchedBytes += possibleBytes(window, at);
          if (isBoundary(from + at, true)) {
            return;
          }
        }
      }
      from += last + 1;
    }
    nextPositionBytes = bounds.sizeBytes();
    nextOffset = bounds.nextOffset();
  }

  /**
   * Returns the size of a batch by its header; 0 if that size is impossible, so that nothing is
   * read for it.
   */
  private static int possibleBytes(ByteBuffer window, int at) {
    try {
      return BatchFormat.sizeBytesAt(window, at);
    } catch (CorruptBatchException e) {
      return 0;
    }
  }

  private boolean mayBegin(long baseOffset) {
    return baseOffset > offset && baseOffset < bounds.nextOffset();
  }

  /** Returns the size that the damaged batch's header gives; 0 if that size is impossible. */
  private int sizeByHeader() throws IOException {
    try {
      int size = BatchFormat.sizeBytesAt(bytesAt(positionBytes, BatchFormat.HEADER_BYTES), 0);
      boolean fits = size <= bounds.sizeBytes() - positionBytes;
      boolean isLast = fits && size == bounds.sizeBytes() - positionBytes;
      nextPositionBytes = positionBytes + size;
      nextOffset = isLast ? bounds.nextOffset() : offset;
      return fits ? size : 0;
    } catch (CorruptBatchException e) {
      return 0;
    }
  }

  /**
   * Returns whether a whole batch begins at a position behind the damaged one. If so, the next step
   * begins there.
   *
   * @param leadsOn whether another batch, or the segment's end, must follow directly
   */
  private boolean isBoundary(long position, boolean leadsOn) throws IOException {
    try {
      long baseOffset = bytesAt(position, BatchFormat.HEADER_BYTES).getLong(0);
      if (!mayBegin(baseOffset)) {
        return false;
      }
      RecordBatch found = batchAt(position, baseOffset);
      if (leadsOn && !leadsOn(position + found.sizeBytes(), found.nextOffset())) {
        return false;
      }
      nextPositionBytes = position;
      nextOffset = baseOffset;
      return true;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private boolean leadsOn(long position, long expectedOffset) throws IOException {
    return position == bounds.sizeBytes()
        ? expectedOffset == bounds.nextOffset()
        : bytesAt(position, BatchFormat.HEADER_BYTES).getLong(0) == expectedOffset;
  }

  /** Returns a view on {@code count} bytes; valid until the next call. */
  private ByteBuffer bytesAt(long position, int count) throws IOException {
    long inChunk = position - chunkPositionBytes;
    if (inChunk >= 0 && inChunk + count <= chunk.limit()) {
      return chunk.slice((int) inChunk, count);
    }
    if (count > CHUNK_BYTES) {
      return read(ByteBuffer.allocate(count), position).slice();
    }
    int available = (int) Math.min(CHUNK_BYTES, bounds.sizeBytes() - position);
    if (count > available) {
      throw new CorruptBatchException("the file ends inside a batch");
    }
    chunk.clear().limit(available);
    chunkPositionBytes = position;
    try {
      return read(chunk, position).slice(0, count);
    } catch (IOException e) {
      chunk.limit(0);
      throw e;
    }
  }

  private ByteBuffer read(ByteBuffer target, long position) throws IOException {
    int count = file.read(target, position);
    if (count < target.limit()) {
      throw new CorruptBatchException("the file has only %d more bytes".formatted(count));
    }
    return target.flip();
  }
}
