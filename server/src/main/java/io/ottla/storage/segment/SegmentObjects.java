package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The format of a closed segment in the bucket. Stateless.
 *
 * <pre>{@code
 * object    the bytes of the .log file | trailer
 * trailer   int crc32c | int offsetIndexBytes | offset index | time index
 * }</pre>
 *
 * <p>The checksum covers the rest of the trailer. The indexes are built from the batches, because
 * index files have no checksum.
 */
public final class SegmentObjects {
  private static final int HEADER_BYTES = 2 * Integer.BYTES;
  private static final int YIELD_INTERVAL_BYTES = 1 << 20;

  /** The indexes of the largest segment, of 1 GiB, have 5 MiB. */
  private static final int MAX_TRAILER_BYTES = 8 << 20;

  private SegmentObjects() {}

  /**
   * Verifies every batch of a segment file, and returns the trailer of its object.
   *
   * @param nextOffset the segment's end offset, exclusive
   * @throws CorruptBatchException if a batch is corrupt
   */
  @SuppressWarnings("ThreadPriorityCheck") // The yield affects only the latency of other threads.
  public static byte[] trailer(DiskFile file, Path path, SegmentSummary summary, long nextOffset)
      throws IOException {
    var writer = IndexWriter.onHeap(summary.baseOffset(), Segment.DEFAULT_INDEX_INTERVAL_BYTES);
    var bounds = new SegmentVerifier.Bounds(summary, nextOffset);
    var verifier =
        new SegmentVerifier(file, path, bounds, BatchVerifier.ANY_EPOCH, 0, summary.baseOffset());
    long yieldedAtBytes = 0;
    while (verifier.next()) {
      if (verifier.positionBytes() - yieldedAtBytes >= YIELD_INTERVAL_BYTES) {
        yieldedAtBytes = verifier.positionBytes();
        Thread.yield(); // Virtual threads are not preempted, and requests need their carriers.
      }
      if (!verifier.isIntact()) {
        throw verifier.corruptRange().toException();
      }
      RecordBatch batch = verifier.batch();
      writer.append(
          batch.lastOffset(), batch.maxTimestampMs(), verifier.positionBytes(), batch.sizeBytes());
    }
    SegmentIndexes indexes = writer.seal();

    ByteBuffer offsets = indexes.offsets().buffered();
    ByteBuffer times = indexes.times().buffered();
    ByteBuffer trailer =
        ByteBuffer.allocate(HEADER_BYTES + offsets.remaining() + times.remaining());
    trailer.position(Integer.BYTES).putInt(offsets.remaining()).put(offsets).put(times);
    return trailer.putInt(0, checksum(trailer.array())).array();
  }

  /** Reads the indexes of the part of an object that lies within the bounds. */
  static SegmentIndexes readIndexes(
      RemoteLogStore store, RemoteSegment segment, SegmentVerifier.Bounds bounds, boolean waits)
      throws IOException {
    ByteBuffer trailer = readTrailer(store, segment, waits);
    int offsetIndexBytes = trailer.getInt();
    if (offsetIndexBytes < 0 || offsetIndexBytes > trailer.remaining()) {
      throw malformedIndexes();
    }
    byte[] offsetBytes = new byte[offsetIndexBytes];
    byte[] timeBytes = new byte[trailer.remaining() - offsetIndexBytes];
    trailer.get(offsetBytes).get(timeBytes);
    try {
      SparseIndex offsets = SparseIndex.decode(IndexType.OFFSET, offsetBytes);
      SparseIndex times = SparseIndex.decode(IndexType.TIME, timeBytes);
      long lastRelativeOffset = bounds.nextOffset() - 1 - bounds.summary().baseOffset();
      offsets = offsets.upTo(offsets.floorByKey(lastRelativeOffset));
      return new SegmentIndexes(
          offsets.upTo(offsets.floorByValue(bounds.sizeBytes() - 1)),
          times.upTo(times.floorByValue(lastRelativeOffset)),
          true);
    } catch (CorruptIndexException e) {
      throw malformedIndexes();
    }
  }

  /** Returns the verified trailer, positioned after its checksum. */
  private static ByteBuffer readTrailer(RemoteLogStore store, RemoteSegment segment, boolean waits)
      throws IOException {
    long sizeBytes = segment.sizeBytes() - segment.logBytes();
    if (sizeBytes < HEADER_BYTES) {
      throw new CorruptBatchException("the object has no indexes");
    }
    if (sizeBytes > MAX_TRAILER_BYTES) {
      throw malformedIndexes();
    }
    ByteBuffer trailer = ByteBuffer.allocate(Math.toIntExact(sizeBytes));
    store.read(segment, trailer, segment.logBytes(), waits);
    if (trailer.flip().getInt() != checksum(trailer.array())) {
      throw new CorruptBatchException("the checksum of the indexes does not match");
    }
    return trailer;
  }

  private static CorruptBatchException malformedIndexes() {
    return new CorruptBatchException("the indexes are malformed");
  }

  private static int checksum(byte[] trailer) {
    CRC32C crc = new CRC32C();
    crc.update(trailer, Integer.BYTES, trailer.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
