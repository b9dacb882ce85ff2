package io.ottla.storage.record;

import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Iterates over the batch headers of a segment file without decoding records. Only {@link
 * #readBatch} verifies checksums; all other results are unverified. Not thread-safe.
 */
public final class BatchScanner {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final DiskFile file;
  private final Path path;
  private final long endBytes;
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES).limit(0);
  private long chunkPositionBytes;
  private long nextPositionBytes;
  private long positionBytes;
  private int headerPosition;
  private int sizeBytes;

  public BatchScanner(DiskFile file, Path path, long startBytes, long endBytes) {
    this.file = file;
    this.path = path;
    this.endBytes = endBytes;
    this.nextPositionBytes = startBytes;
  }

  /**
   * Advances to the next batch.
   *
   * @return false if there are no more batches
   * @throws CorruptBatchException if the header is invalid or the batch is truncated
   */
  public boolean next() throws IOException {
    positionBytes = nextPositionBytes;
    if (positionBytes >= endBytes) {
      return false;
    }
    long positionInChunk = positionBytes - chunkPositionBytes;
    if (positionInChunk < 0 || positionInChunk + BatchFormat.HEADER_BYTES > chunk.limit()) {
      readChunk();
      positionInChunk = 0;
    }
    headerPosition = (int) positionInChunk;
    try {
      sizeBytes = BatchFormat.sizeBytesAt(chunk, headerPosition);
      if (sizeBytes == 0 || sizeBytes > endBytes - positionBytes) {
        throw new CorruptBatchException("the batch is truncated");
      }
    } catch (CorruptBatchException e) {
      throw e.withLocation(path, positionBytes);
    }
    nextPositionBytes = positionBytes + sizeBytes;
    return true;
  }

  public long positionBytes() {
    return positionBytes;
  }

  public int sizeBytes() {
    return sizeBytes;
  }

  public long baseOffset() {
    return chunk.getLong(headerPosition + BatchFormat.BASE_OFFSET);
  }

  public long lastOffset() {
    return baseOffset() + chunk.getInt(headerPosition + BatchFormat.LAST_OFFSET_DELTA);
  }

  /** Returns the timestamp of the first record in the current batch. */
  public long baseTimestampMs() {
    return chunk.getLong(headerPosition + BatchFormat.BASE_TIMESTAMP);
  }

  public long maxTimestampMs() {
    return chunk.getLong(headerPosition + BatchFormat.MAX_TIMESTAMP);
  }

  /** Reads the entire current batch and verifies its checksum. */
  public RecordBatch readBatch() throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
    file.read(bytes, positionBytes);
    try {
      RecordBatch batch = RecordBatch.wrap(bytes.flip());
      batch.verifyChecksum();
      return batch;
    } catch (CorruptBatchException e) {
      throw e.withLocation(path, positionBytes);
    }
  }

  private void readChunk() throws IOException {
    chunk.clear();
    chunk.limit((int) Math.min(CHUNK_BYTES, endBytes - positionBytes));
    file.read(chunk, positionBytes);
    chunk.flip();
    chunkPositionBytes = positionBytes;
  }
}
