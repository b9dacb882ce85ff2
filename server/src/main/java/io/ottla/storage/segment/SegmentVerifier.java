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
 * Iterates over a segment and verifies each batch. Each step yields either an intact batch or a
 * corrupt range. Not thread-safe.
 *
 * <p>After a corrupt batch, iteration resumes at the end declared in its header, provided that an
 * intact batch starts there. Otherwise, it searches for the first intact batch that is directly
 * followed by another batch or by the end of the segment.
 */
public final class SegmentVerifier {
  /** The end offset of a file that is read without its log. */
  public static final long UNKNOWN_END = Long.MAX_VALUE;

  private static final int CHUNK_BYTES = 256 * 1024;

  /** The maximum total size of the candidate batches that one search verifies. */
  private static final long MAX_CANDIDATE_BYTES = 256L << 20;

  /** Larger base offsets are taken for other data in a search that has no end offset. */
  private static final long MAX_PLAUSIBLE_OFFSET = 1L << 48;

  private final DiskFile file;
  private final Path path;
  private final Bounds bounds;
  private final BatchVerifier batchVerifier;
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES).limit(0);
  private long chunkPositionBytes;
  private long positionBytes;
  private long offset;
  private long nextPositionBytes;
  private long nextOffset;
  private @Nullable RecordBatch batch;
  private @Nullable CorruptBatchException corruption;

  /** The extent of a segment at a point in time, which limits a scan. Immutable. */
  public record Bounds(SegmentSummary summary, long nextOffset) {
    public long sizeBytes() {
      return summary.sizeBytes();
    }
  }

  /**
   * Creates a verifier that starts at the batch at the given position.
   *
   * @param offset the expected base offset of that batch
   */
  SegmentVerifier(
      DiskFile file,
      Path path,
      Bounds bounds,
      BatchVerifier batchVerifier,
      long positionBytes,
      long offset) {
    this.file = file;
    this.path = path;
    this.bounds = bounds;
    this.batchVerifier = batchVerifier;
    this.nextPositionBytes = positionBytes;
    this.nextOffset = offset;
  }

  /**
   * Returns a verifier for a file that is read without its log, up to its current size. Leader
   * epochs are not checked, and a corrupt range at the end extends to {@link #UNKNOWN_END}. The
   * base offset is taken from the name, or from the first batch if the file was renamed. Every
   * batch with the right checksum is intact, even if its base offset is not the expected {@link
   * #offset}.
   */
  public static SegmentVerifier ofFile(DiskFile file, Path path) throws IOException {
    ByteBuffer firstOffset = ByteBuffer.allocate(Long.BYTES);
    file.read(firstOffset, BatchFormat.BASE_OFFSET);
    long baseOffset = SegmentNames.baseOffset(path).orElse(Math.max(0, firstOffset.getLong(0)));
    var summary = new SegmentSummary(baseOffset, 0, file.sizeBytes(), -1, -1, -1);
    return new SegmentVerifier(
        file, path, new Bounds(summary, UNKNOWN_END), BatchVerifier.ANY_EPOCH, 0, baseOffset);
  }

  /** Advances to the next batch or corrupt range. Returns false at the end of the segment. */
  public boolean next() throws IOException {
    positionBytes = nextPositionBytes;
    offset = nextOffset;
    if (positionBytes >= bounds.sizeBytes()) {
      return false;
    }
    try {
      batch = readVerifiedBatch(positionBytes, offset);
      nextPositionBytes = positionBytes + batch.sizeBytes();
      nextOffset = batch.nextOffset();
    } catch (CorruptBatchException e) {
      batch = null;
      corruption = e;
      skipCorruptRange();
    }
    return true;
  }

  /** Returns whether the current step is an intact batch rather than a corrupt range. */
  public boolean isIntact() {
    return batch != null;
  }

  /** Returns the current intact batch. Its bytes are valid until the next call to {@link #next}. */
  public RecordBatch batch() {
    return Objects.requireNonNull(batch, "the current step is a corrupt range");
  }

  public long positionBytes() {
    return positionBytes;
  }

  /** Returns the exclusive end position of the current batch or range. */
  public long nextPositionBytes() {
    return nextPositionBytes;
  }

  /** Returns the first offset of the current batch or range. */
  public long offset() {
    return offset;
  }

  /** Returns the exclusive end offset of the current batch or range. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Returns the current corrupt range. Call only if {@link #isIntact} is false. */
  public CorruptRange corruptRange() {
    SegmentSummary summary = bounds.summary();
    return new CorruptRange(
        path,
        new BatchPosition(summary.baseOffset(), summary.compactions(), positionBytes),
        nextPositionBytes - positionBytes,
        offset,
        nextOffset,
        Objects.requireNonNull(corruption, "the current step is an intact batch").getMessage());
  }

  private RecordBatch readVerifiedBatch(long position, long baseOffset) throws IOException {
    int size = BatchFormat.sizeBytesAt(bytesAt(position, BatchFormat.HEADER_BYTES), 0);
    if (size == 0 || size > bounds.sizeBytes() - position) {
      throw new CorruptBatchException("the batch is truncated");
    }
    ByteBuffer bytes = bytesAt(position, size);
    RecordBatch candidate =
        batchVerifier.verify(
            bytes, isWithoutLog() ? bytes.getLong(BatchFormat.BASE_OFFSET) : baseOffset);
    if (candidate.nextOffset() > bounds.nextOffset()) {
      throw new CorruptBatchException(
          "the batch extends past segment end offset " + bounds.nextOffset());
    }
    return candidate;
  }

  /** Finds the end of the current corrupt range, and sets the next position and offset to it. */
  private void skipCorruptRange() throws IOException {
    long declaredEnd = positionBytes + skipDeclaredSize();
    if (declaredEnd > positionBytes
        && (declaredEnd == bounds.sizeBytes() || tryResumeAt(declaredEnd, false))) {
      return;
    }
    long candidateBytes = 0;
    ByteBuffer window = ByteBuffer.allocate(CHUNK_BYTES);
    long windowStart = positionBytes + 1;
    while (bounds.sizeBytes() - windowStart >= BatchFormat.HEADER_BYTES) {
      window.clear().limit((int) Math.min(CHUNK_BYTES, bounds.sizeBytes() - windowStart));
      int count = file.read(window, windowStart);
      if (count < BatchFormat.HEADER_BYTES) {
        break;
      }
      int lastStart = count - BatchFormat.HEADER_BYTES;
      for (int start = 0; start <= lastStart; start++) {
        if (window.get(start + BatchFormat.MAGIC) == BatchFormat.CURRENT_MAGIC
            && isPlausibleBaseOffset(window.getLong(start + BatchFormat.BASE_OFFSET))
            && candidateBytes < MAX_CANDIDATE_BYTES) {
          candidateBytes += candidateSizeBytes(window, start);
          if (tryResumeAt(windowStart + start, !isWithoutLog())) {
            return;
          }
        }
      }
      windowStart += lastStart + 1;
    }
    nextPositionBytes = bounds.sizeBytes();
    nextOffset = bounds.nextOffset();
  }

  /**
   * Returns the size declared in a candidate header, or 0 if it is invalid, since no batch is read
   * in that case.
   */
  private static int candidateSizeBytes(ByteBuffer window, int start) {
    try {
      return BatchFormat.sizeBytesAt(window, start);
    } catch (CorruptBatchException e) {
      return 0;
    }
  }

  private boolean isPlausibleBaseOffset(long baseOffset) {
    return isWithoutLog()
        ? baseOffset >= 0 && baseOffset < MAX_PLAUSIBLE_OFFSET
        : baseOffset > offset && baseOffset < bounds.nextOffset();
  }

  private boolean isWithoutLog() {
    return bounds.nextOffset() == UNKNOWN_END;
  }

  /**
   * Tentatively sets the next position from the size declared in the corrupt batch's header.
   * Returns that size, or 0 if it is invalid.
   */
  private int skipDeclaredSize() throws IOException {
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
   * Returns whether an intact batch starts at a position after the corrupt one, and if so, makes it
   * the next step.
   *
   * @param requireSuccessor whether the batch must be directly followed by another batch or by the
   *     end of the segment
   */
  private boolean tryResumeAt(long position, boolean requireSuccessor) throws IOException {
    try {
      long baseOffset = bytesAt(position, BatchFormat.HEADER_BYTES).getLong(0);
      if (!isWithoutLog() && !isPlausibleBaseOffset(baseOffset)) {
        return false;
      }
      RecordBatch candidate = readVerifiedBatch(position, baseOffset);
      if (requireSuccessor
          && !hasSuccessor(position + candidate.sizeBytes(), candidate.nextOffset())) {
        return false;
      }
      nextPositionBytes = position;
      nextOffset = baseOffset;
      return true;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private boolean hasSuccessor(long position, long expectedOffset) throws IOException {
    return position == bounds.sizeBytes()
        ? expectedOffset == bounds.nextOffset()
        : bytesAt(position, BatchFormat.HEADER_BYTES).getLong(0) == expectedOffset;
  }

  /** Returns a view of {@code count} bytes of the file, valid until the next call. */
  private ByteBuffer bytesAt(long position, int count) throws IOException {
    long positionInChunk = position - chunkPositionBytes;
    if (positionInChunk >= 0 && positionInChunk + count <= chunk.limit()) {
      return chunk.slice((int) positionInChunk, count);
    }
    if (count > CHUNK_BYTES) {
      return readFully(ByteBuffer.allocate(count), position).slice();
    }
    int available = (int) Math.min(CHUNK_BYTES, bounds.sizeBytes() - position);
    if (count > available) {
      throw new CorruptBatchException("the batch is truncated");
    }
    chunk.clear().limit(available);
    chunkPositionBytes = position;
    try {
      return readFully(chunk, position).slice(0, count);
    } catch (IOException e) {
      chunk.limit(0);
      throw e;
    }
  }

  private ByteBuffer readFully(ByteBuffer target, long position) throws IOException {
    int count = file.read(target, position);
    if (count < target.limit()) {
      throw new CorruptBatchException(
          "unexpected end of file after reading %d bytes".formatted(count));
    }
    return target.flip();
  }
}
