package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchScanner;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A single read of a segment's file, below a published size. Has one owner and is used once.
 *
 * <p>An index entry is followed only if it leads to the batch that it describes. Every batch must
 * begin where the one before it ended, since the checksum does not cover the base offset.
 *
 * @param file stays open while this object is used
 * @param sizeBytes the size of the part that may be read
 * @param judge the log's judge
 */
record SegmentReader(
    DiskFile file, Path path, long baseOffset, long sizeBytes, BatchVerifier judge) {
  /**
   * The number of bytes read beyond the requested size, so that a batch a little further on is
   * included.
   */
  private static final int READ_AHEAD_BYTES = 2 * OffsetIndex.USUAL_INTERVAL_BYTES;

  /** See {@link Segment#read}. */
  ByteBuffer read(SegmentIndexes indexes, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    int entry = indexes.offsets().floor(offset - baseOffset);
    long positionBytes = entry < 0 ? 0 : indexes.offsets().positionBytes(entry);
    long expectedOffset = baseOffset;
    boolean checkEntry = entry >= 0;
    while (positionBytes < sizeBytes) {
      ByteBuffer chunk = readAt(positionBytes, (long) maxBytes + READ_AHEAD_BYTES, target);
      if (checkEntry) {
        requireIndexed(indexes, entry, chunk, positionBytes);
        expectedOffset = chunk.getLong(BatchFormat.BASE_OFFSET);
        checkEntry = false;
      }
      int at = 0;
      while (at < chunk.limit()) {
        int batchBytes = batchBytesAt(chunk, at, positionBytes, expectedOffset);
        if (batchBytes == 0) {
          break;
        }
        if (lastOffset(chunk, at) >= offset) {
          return wholeBatches(
              new FoundBatch(chunk, at, positionBytes, batchBytes, expectedOffset),
              maxBytes,
              target);
        }
        expectedOffset = lastOffset(chunk, at) + 1;
        at += batchBytes;
      }
      if (at == 0) {
        throw new CorruptBatchException("the file ends inside a batch").at(path, positionBytes);
      }
      positionBytes += at;
    }
    throw new CorruptBatchException("no batch reaches the offset").at(path, sizeBytes);
  }

  /** See {@link SegmentTimes#firstSince}. */
  Optional<TimedOffset> firstSince(SegmentIndexes indexes, long timestampMs, long fromOffset)
      throws IOException {
    BatchScanner scanner = new BatchScanner(file, path, startFor(indexes, timestampMs), sizeBytes);
    while (scanner.next()) {
      RecordBatch batch = scanner.readBatch();
      if (batch.maxTimestampMs() < timestampMs || batch.lastOffset() < fromOffset) {
        continue;
      }
      for (StoredRecord record : batch.records()) {
        if (record.timestampMs() >= timestampMs && record.offset() >= fromOffset) {
          return Optional.of(new TimedOffset(record.offset(), record.timestampMs()));
        }
      }
    }
    return Optional.empty();
  }

  /** See {@link SegmentTimes#latestTimestamp}. */
  long latestTimestamp(SegmentIndexes indexes, long fromOffset) throws IOException {
    int entry = indexes.offsets().floor(fromOffset - baseOffset);
    long positionBytes = entry < 0 ? 0 : indexes.offsets().positionBytes(entry);
    if (entry >= 0) {
      requireIndexed(
          indexes,
          entry,
          readAt(positionBytes, BatchFormat.HEADER_BYTES, ReadTarget.HEAP),
          positionBytes);
    }
    BatchScanner scanner = new BatchScanner(file, path, positionBytes, sizeBytes);
    long latestMs = -1;
    while (scanner.next()) {
      if (scanner.baseOffset() >= fromOffset) {
        latestMs = Math.max(latestMs, scanner.maxTimestampMs());
      } else if (scanner.lastOffset() >= fromOffset) {
        for (StoredRecord record : scanner.readBatch().records()) {
          latestMs =
              record.offset() < fromOffset ? latestMs : Math.max(latestMs, record.timestampMs());
        }
      }
    }
    return latestMs;
  }

  /** See {@link SegmentTimes#offsetNear}. */
  OptionalLong offsetNear(SegmentIndexes indexes, long timestampMs) throws IOException {
    BatchScanner scanner = new BatchScanner(file, path, startFor(indexes, timestampMs), sizeBytes);
    while (scanner.next()) {
      if (scanner.maxTimestampMs() >= timestampMs) {
        double lengthMs = scanner.maxTimestampMs() - scanner.baseTimestampMs();
        double part =
            lengthMs <= 0 ? 0 : Math.max(0, timestampMs - scanner.baseTimestampMs()) / lengthMs;
        long steps = scanner.lastOffset() - scanner.baseOffset();
        return OptionalLong.of(scanner.baseOffset() + (long) Math.ceil(part * steps));
      }
    }
    return OptionalLong.empty();
  }

  /** See {@link SegmentTimes#timestampNear}. */
  OptionalLong timestampNear(SegmentIndexes indexes, long offset) throws IOException {
    int entry = indexes.offsets().floor(offset - baseOffset);
    long positionBytes = entry < 0 ? 0 : indexes.offsets().positionBytes(entry);
    if (entry >= 0) {
      requireIndexed(
          indexes,
          entry,
          readAt(positionBytes, BatchFormat.HEADER_BYTES, ReadTarget.HEAP),
          positionBytes);
    }
    BatchScanner scanner = new BatchScanner(file, path, positionBytes, sizeBytes);
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        return OptionalLong.of(scanner.baseTimestampMs());
      }
    }
    return OptionalLong.empty();
  }

  /** Returns a position in front of the first batch that reaches the time. */
  private long startFor(SegmentIndexes indexes, long timestampMs) throws IOException {
    int timeEntry = indexes.times().lastBefore(timestampMs);
    if (timeEntry < 0) {
      return 0;
    }
    long offset = baseOffset + indexes.times().relativeOffset(timeEntry);
    int entry = indexes.offsets().floor(offset - baseOffset);
    long positionBytes = entry < 0 ? 0 : indexes.offsets().positionBytes(entry);
    if (entry >= 0) {
      requireIndexed(
          indexes,
          entry,
          readAt(positionBytes, BatchFormat.HEADER_BYTES, ReadTarget.HEAP),
          positionBytes);
    }
    if (indexes.proven()) {
      return positionBytes;
    }
    BatchScanner scanner = new BatchScanner(file, path, positionBytes, sizeBytes);
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        if (scanner.lastOffset() != offset
            || scanner.maxTimestampMs() != indexes.times().timestampMs(timeEntry)) {
          break;
        }
        return positionBytes;
      }
    }
    throw new WrongIndexException("time entry %d fits no batch".formatted(timeEntry));
  }

  /** Checks that the chunk begins with the batch that the entry describes. */
  private void requireIndexed(
      SegmentIndexes indexes, int entry, ByteBuffer chunk, long positionBytes) throws IOException {
    long expected = baseOffset + indexes.offsets().relativeOffset(entry);
    boolean fits;
    try {
      fits = BatchFormat.sizeBytesAt(chunk, 0) > 0 && lastOffset(chunk, 0) == expected;
    } catch (CorruptBatchException e) {
      fits = false;
    }
    if (fits) {
      return;
    }
    String fact = "no batch that ends at offset " + expected;
    throw indexes.proven()
        ? new CorruptBatchException(fact).at(path, positionBytes)
        : new WrongIndexException(fact);
  }

  /**
   * The batch that holds the offset.
   *
   * @param chunk the bytes from {@code chunkPositionBytes} on
   * @param start the batch's position in the chunk
   * @param sizeBytes the size of the batch, which may reach beyond the chunk
   */
  private record FoundBatch(
      ByteBuffer chunk, int start, long chunkPositionBytes, int sizeBytes, long baseOffset) {}

  private ByteBuffer wholeBatches(FoundBatch found, int maxBytes, ReadTarget target)
      throws IOException {
    ByteBuffer chunk = found.chunk;
    int start = found.start;
    long positionBytes = found.chunkPositionBytes + start;
    if (found.sizeBytes > chunk.limit() - start) {
      ByteBuffer batch = readAt(positionBytes, found.sizeBytes, target);
      verify(batch, found.baseOffset, positionBytes);
      return batch;
    }
    verify(chunk.slice(start, found.sizeBytes), found.baseOffset, positionBytes);
    int end = start + found.sizeBytes;
    long nextOffset = lastOffset(chunk, start) + 1;
    while (end < chunk.limit() && isNextWhole(chunk, start, end, nextOffset, maxBytes)) {
      nextOffset = lastOffset(chunk, end) + 1;
      end += BatchFormat.sizeBytesAt(chunk, end);
    }
    return chunk.slice(start, end - start);
  }

  /**
   * Returns whether an undamaged batch follows that fits into the result. Damage there is reported
   * only when a reader asks for that batch.
   */
  private boolean isNextWhole(ByteBuffer chunk, int start, int end, long nextOffset, int maxBytes) {
    try {
      int size = BatchFormat.sizeBytesAt(chunk, end);
      if (size == 0 || size > chunk.limit() - end || end - start + (long) size > maxBytes) {
        return false;
      }
      judge.verify(chunk.slice(end, size), nextOffset);
      return true;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private void verify(ByteBuffer bytes, long expectedOffset, long positionBytes)
      throws CorruptBatchException {
    try {
      judge.verify(bytes, expectedOffset);
    } catch (CorruptBatchException e) {
      throw e.at(path, positionBytes);
    }
  }

  /** Returns the size of the batch at a position; 0 if its header reaches beyond the chunk. */
  private int batchBytesAt(ByteBuffer chunk, int at, long chunkPositionBytes, long expectedOffset)
      throws CorruptBatchException {
    try {
      int size = BatchFormat.sizeBytesAt(chunk, at);
      if (size > 0 && chunk.getLong(at + BatchFormat.BASE_OFFSET) != expectedOffset) {
        throw new CorruptBatchException(
            "offset %d is expected, not %d"
                .formatted(expectedOffset, chunk.getLong(at + BatchFormat.BASE_OFFSET)));
      }
      if (size > sizeBytes - chunkPositionBytes - at) {
        throw new CorruptBatchException("the file ends inside a batch");
      }
      return size;
    } catch (CorruptBatchException e) {
      throw e.at(path, chunkPositionBytes + at);
    }
  }

  private static long lastOffset(ByteBuffer chunk, int at) {
    return chunk.getLong(at + BatchFormat.BASE_OFFSET)
        + chunk.getInt(at + BatchFormat.LAST_OFFSET_DELTA);
  }

  private ByteBuffer readAt(long positionBytes, long wantedBytes, ReadTarget target)
      throws IOException {
    int count = (int) Math.min(wantedBytes, sizeBytes - positionBytes);
    ByteBuffer bytes = target.take(count);
    int read = file.read(bytes, positionBytes);
    if (read < count) {
      throw new CorruptBatchException("the file has only %d more bytes".formatted(read))
          .at(path, positionBytes);
    }
    return bytes.flip();
  }
}
