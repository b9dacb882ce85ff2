package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchScanner;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Performs one read or lookup in a segment file, below its published size. Single use; not
 * thread-safe.
 *
 * <p>An index entry is used only if it matches the batch that it points to. Each batch must start
 * at the offset where the previous one ends; this is checked explicitly, because the checksum does
 * not cover the base offset.
 *
 * @param file the segment file, which must stay open while this reader is in use
 * @param sizeBytes the published size of the segment
 * @param verifier the log's batch verifier
 */
record SegmentReader(
    DiskFile file, Path path, long baseOffset, long sizeBytes, BatchVerifier verifier) {
  /**
   * Extra bytes to read, because the requested batch may start some distance after the index entry.
   */
  private static final int READ_AHEAD_BYTES = 2 * Segment.DEFAULT_INDEX_INTERVAL_BYTES;

  private static final long MAX_INTERPOLATED_MS = 60_000;
  private static final int MAX_DECODED_RECORDS = 2048;

  /** See {@link Segment#read}. */
  ByteBuffer read(SegmentIndexes indexes, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    SparseIndex.Entry unchecked = floorEntry(indexes, offset);
    long positionBytes = unchecked == null ? 0 : unchecked.value();
    long expectedOffset = baseOffset;
    while (positionBytes < sizeBytes) {
      ByteBuffer chunk =
          unchecked != null && shouldSkip(unchecked, offset)
              ? readAt(positionBytes, BatchFormat.HEADER_BYTES, ReadTarget.HEAP)
              : readAt(positionBytes, (long) maxBytes + READ_AHEAD_BYTES, target);
      if (unchecked != null) {
        verifyIndexEntry(indexes, unchecked, chunk);
        expectedOffset = chunk.getLong(BatchFormat.BASE_OFFSET);
        unchecked = null;
      }
      int positionInChunk = 0;
      while (positionInChunk < chunk.limit()) {
        int batchBytes = batchBytesAt(chunk, positionInChunk, positionBytes, expectedOffset);
        if (batchBytes == 0) {
          break;
        }
        if (lastOffset(chunk, positionInChunk) >= offset) {
          return collectBatches(
              new LocatedBatch(chunk, positionInChunk, positionBytes, batchBytes, expectedOffset),
              maxBytes,
              target);
        }
        expectedOffset = lastOffset(chunk, positionInChunk) + 1;
        positionInChunk += batchBytes;
      }
      if (positionInChunk == 0) {
        throw new CorruptBatchException("the batch is truncated").withLocation(path, positionBytes);
      }
      positionBytes += positionInChunk;
    }
    throw new CorruptBatchException("no batch contains the offset").withLocation(path, sizeBytes);
  }

  /**
   * Returns whether an index entry's batch ends before an offset, and may be so large that reading
   * only its header is worth another file read. This is usual for sequential reads of large
   * batches, because an entry has its batch's last offset.
   */
  private boolean shouldSkip(SparseIndex.Entry entry, long offset) {
    return baseOffset + entry.key() < offset
        && Math.min(entry.nextValue(), sizeBytes) - entry.value() > READ_AHEAD_BYTES;
  }

  /** Returns the last offset index entry at or below an offset, or null if there is none. */
  private SparseIndex.@Nullable Entry floorEntry(SegmentIndexes indexes, long offset)
      throws IOException {
    SparseIndex.Entry entry = indexes.offsets().floorByKey(offset - baseOffset);
    if (entry != null && entry.value() >= sizeBytes) {
      throw new CorruptIndexException("index entry points past the end of the segment");
    }
    return entry;
  }

  /** Returns the position of a batch that ends at or below an offset, or 0. */
  private long floorPosition(SegmentIndexes indexes, long offset) throws IOException {
    SparseIndex.Entry entry = floorEntry(indexes, offset);
    if (entry == null) {
      return 0;
    }
    verifyIndexEntry(
        indexes, entry, readAt(entry.value(), BatchFormat.HEADER_BYTES, ReadTarget.HEAP));
    return entry.value();
  }

  /** See {@link Segment#readTail}. */
  ByteBuffer readTail(SegmentIndexes indexes, long fromOffset, long nextOffset, int maxBytes)
      throws IOException {
    SparseIndex.Entry entry = indexes.offsets().floorByValue(sizeBytes - maxBytes);
    long startBytes = entry == null ? 0 : entry.value();
    BatchScanner scanner = new BatchScanner(file, path, startBytes, sizeBytes);
    while (scanner.next()) {
      startBytes = scanner.positionBytes();
      if (sizeBytes - startBytes <= maxBytes && scanner.lastOffset() >= fromOffset) {
        break;
      }
    }

    ByteBuffer tail = readAt(startBytes, Long.MAX_VALUE, ReadTarget.HEAP);
    long offset = tail.getLong(BatchFormat.BASE_OFFSET);
    int position = 0;
    while (position < tail.limit()) {
      int batchBytes = batchBytesAt(tail, position, startBytes, offset);
      offset = verifier.verify(tail.slice(position, batchBytes), offset).nextOffset();
      position += batchBytes;
    }
    if (offset != nextOffset) {
      throw new CorruptBatchException("the last batch does not end at offset " + nextOffset)
          .withLocation(path, startBytes);
    }
    return tail;
  }

  /** See {@link SegmentTimestamps#findFirstAtOrAfter}. */
  Optional<TimestampAndOffset> findFirstAtOrAfter(
      SegmentIndexes indexes, long timestampMs, long fromOffset) throws IOException {
    BatchScanner scanner =
        new BatchScanner(file, path, scanStartPosition(indexes, timestampMs), sizeBytes);
    while (scanner.next()) {
      RecordBatch batch = scanner.readBatch();
      if (batch.maxTimestampMs() < timestampMs || batch.lastOffset() < fromOffset) {
        continue;
      }
      RecordScanner records = scannerOrNull(batch);
      if (records == null) {
        long offset = Math.max(fromOffset, batch.baseOffset());
        return Optional.of(new TimestampAndOffset(offset, batch.maxTimestampMs()));
      }
      while (records.next()) {
        if (records.timestampMs() >= timestampMs && records.offset() >= fromOffset) {
          return Optional.of(new TimestampAndOffset(records.offset(), records.timestampMs()));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns null if an intact batch cannot be decoded. No repair could change that, so lookups
   * assume that all its records have its maximum timestamp.
   */
  private static @Nullable RecordScanner scannerOrNull(RecordBatch batch)
      throws DecompressionBusyException {
    try {
      return batch.tryScanner();
    } catch (CorruptBatchException e) {
      return null;
    }
  }

  /** See {@link SegmentTimestamps#maxTimestamp}. */
  long maxTimestamp(SegmentIndexes indexes, long fromOffset) throws IOException {
    BatchScanner scanner =
        new BatchScanner(file, path, floorPosition(indexes, fromOffset), sizeBytes);
    long maxTimestampMs = -1;
    while (scanner.next()) {
      if (scanner.baseOffset() >= fromOffset) {
        maxTimestampMs = Math.max(maxTimestampMs, scanner.maxTimestampMs());
      } else if (scanner.lastOffset() >= fromOffset) {
        RecordScanner records = scannerOrNull(scanner.readBatch());
        if (records == null) {
          maxTimestampMs = Math.max(maxTimestampMs, scanner.maxTimestampMs());
        }
        while (records != null && records.next()) {
          if (records.offset() >= fromOffset) {
            maxTimestampMs = Math.max(maxTimestampMs, records.timestampMs());
          }
        }
      }
    }
    return maxTimestampMs;
  }

  /** See {@link SegmentTimestamps#estimateOffset}. */
  OptionalLong estimateOffset(SegmentIndexes indexes, long timestampMs) throws IOException {
    BatchScanner scanner =
        new BatchScanner(file, path, scanStartPosition(indexes, timestampMs), sizeBytes);
    while (scanner.next()) {
      if (scanner.maxTimestampMs() >= timestampMs) {
        RecordScanner records =
            hasOwnTimestamps(scanner) ? scannerOrNull(scanner.readBatch()) : null;
        while (records != null && records.next()) {
          if (records.timestampMs() >= timestampMs) {
            return OptionalLong.of(records.offset());
          }
        }
        double spanMs = scanner.maxTimestampMs() - scanner.baseTimestampMs();
        double fraction =
            spanMs <= 0 ? 0 : Math.max(0, timestampMs - scanner.baseTimestampMs()) / spanMs;
        long offsetSpan = scanner.lastOffset() - scanner.baseOffset();
        return OptionalLong.of(scanner.baseOffset() + (long) Math.ceil(fraction * offsetSpan));
      }
    }
    return OptionalLong.empty();
  }

  /**
   * Returns whether a batch spans more time than a producer waits to fill one, and is cheap to
   * decode. Its timestamps then come from its events, and need not be evenly spaced.
   */
  private static boolean hasOwnTimestamps(BatchScanner batch) {
    return batch.maxTimestampMs() - batch.baseTimestampMs() > MAX_INTERPOLATED_MS
        && batch.lastOffset() - batch.baseOffset() < MAX_DECODED_RECORDS;
  }

  /** See {@link SegmentTimestamps#estimateTimestamp}. */
  OptionalLong estimateTimestamp(SegmentIndexes indexes, long offset) throws IOException {
    return scanTo(indexes, offset).stream().mapToLong(BatchScanner::baseTimestampMs).findAny();
  }

  /**
   * Implements {@link SegmentTimestamps#interpolateTimestamp}. Decodes a batch only if it has a
   * timestamp after {@code maxPlausibleMs}, or {@linkplain #hasOwnTimestamps its own timestamps}.
   */
  Optional<Long> interpolateTimestamp(SegmentIndexes indexes, long offset, long maxPlausibleMs)
      throws IOException {
    BatchScanner batch = scanTo(indexes, offset).orElse(null);
    if (batch == null) {
      return Optional.empty();
    }
    if (batch.maxTimestampMs() > maxPlausibleMs || hasOwnTimestamps(batch)) {
      RecordScanner records = scannerOrNull(batch.readBatch());
      while (records != null && records.next()) {
        if (records.offset() >= offset) {
          return Optional.of(records.timestampMs());
        }
      }
    }
    double fraction =
        (double) (offset - batch.baseOffset())
            / Math.max(1, batch.lastOffset() - batch.baseOffset());
    return Optional.of(
        batch.baseTimestampMs()
            + Math.round(fraction * (batch.maxTimestampMs() - batch.baseTimestampMs())));
  }

  /**
   * Returns a scanner positioned at the first batch that ends at or after an offset, if there is
   * one.
   */
  private Optional<BatchScanner> scanTo(SegmentIndexes indexes, long offset) throws IOException {
    BatchScanner scanner = new BatchScanner(file, path, floorPosition(indexes, offset), sizeBytes);
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        return Optional.of(scanner);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns a position at or before the first batch whose maximum timestamp is at least {@code
   * timestampMs}.
   */
  private long scanStartPosition(SegmentIndexes indexes, long timestampMs) throws IOException {
    SparseIndex.Entry timeEntry =
        timestampMs > 0 ? indexes.times().floorByKey(timestampMs - 1) : null;
    if (timeEntry == null) {
      return 0;
    }
    long offset = baseOffset + timeEntry.value();
    long positionBytes = floorPosition(indexes, offset);
    if (indexes.isTrusted()) {
      return positionBytes;
    }
    BatchScanner scanner = new BatchScanner(file, path, positionBytes, sizeBytes);
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        if (scanner.lastOffset() != offset || scanner.maxTimestampMs() != timeEntry.key()) {
          break;
        }
        return positionBytes;
      }
    }
    throw new CorruptIndexException(
        "time index entry %d does not match any batch".formatted(timeEntry.number()));
  }

  /** Checks that the chunk starts with the batch that the index entry describes. */
  private void verifyIndexEntry(SegmentIndexes indexes, SparseIndex.Entry entry, ByteBuffer chunk)
      throws IOException {
    long expectedLastOffset = baseOffset + entry.key();
    boolean matches;
    try {
      matches = BatchFormat.sizeBytesAt(chunk, 0) > 0 && lastOffset(chunk, 0) == expectedLastOffset;
    } catch (CorruptBatchException e) {
      matches = false;
    }
    if (matches) {
      return;
    }
    String message = "index entry does not point to a batch with last offset " + expectedLastOffset;
    throw indexes.isTrusted()
        ? new CorruptBatchException(message).withLocation(path, entry.value())
        : new CorruptIndexException(message);
  }

  /**
   * The batch that contains the requested offset.
   *
   * @param chunk the file content starting at {@code chunkPositionBytes}
   * @param start the position of the batch within the chunk
   * @param sizeBytes the size of the batch, which may extend past the chunk
   */
  private record LocatedBatch(
      ByteBuffer chunk, int start, long chunkPositionBytes, int sizeBytes, long baseOffset) {}

  private ByteBuffer collectBatches(LocatedBatch first, int maxBytes, ReadTarget target)
      throws IOException {
    ByteBuffer chunk = first.chunk;
    int start = first.start;
    long positionBytes = first.chunkPositionBytes + start;
    if (first.sizeBytes > chunk.limit() - start) {
      ByteBuffer batch = readAt(positionBytes, first.sizeBytes, target);
      verify(batch, first.baseOffset, positionBytes);
      return batch;
    }
    verify(chunk.slice(start, first.sizeBytes), first.baseOffset, positionBytes);
    int end = start + first.sizeBytes;
    long nextOffset = lastOffset(chunk, start) + 1;
    while (end < chunk.limit() && canIncludeNext(chunk, start, end, nextOffset, maxBytes)) {
      nextOffset = lastOffset(chunk, end) + 1;
      end += BatchFormat.sizeBytesAt(chunk, end);
    }
    return chunk.slice(start, end - start);
  }

  /**
   * Returns whether the next batch is intact and fits in the result. Corruption in it is reported
   * only when a reader requests that batch.
   */
  private boolean canIncludeNext(
      ByteBuffer chunk, int start, int end, long nextOffset, int maxBytes) {
    try {
      int size = BatchFormat.sizeBytesAt(chunk, end);
      if (size == 0 || size > chunk.limit() - end || end - start + (long) size > maxBytes) {
        return false;
      }
      verifier.verify(chunk.slice(end, size), nextOffset);
      return true;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private void verify(ByteBuffer bytes, long expectedOffset, long positionBytes)
      throws CorruptBatchException {
    try {
      verifier.verify(bytes, expectedOffset);
    } catch (CorruptBatchException e) {
      throw e.withLocation(path, positionBytes);
    }
  }

  /** Returns the size of the batch at a position, or 0 if its header extends past the chunk. */
  private int batchBytesAt(
      ByteBuffer chunk, int positionInChunk, long chunkPositionBytes, long expectedOffset)
      throws CorruptBatchException {
    try {
      int size = BatchFormat.sizeBytesAt(chunk, positionInChunk);
      if (size > 0 && chunk.getLong(positionInChunk + BatchFormat.BASE_OFFSET) != expectedOffset) {
        throw new CorruptBatchException(
            "expected base offset %d, but found %d"
                .formatted(
                    expectedOffset, chunk.getLong(positionInChunk + BatchFormat.BASE_OFFSET)));
      }
      if (size > sizeBytes - chunkPositionBytes - positionInChunk) {
        throw new CorruptBatchException("the batch is truncated");
      }
      return size;
    } catch (CorruptBatchException e) {
      throw e.withLocation(path, chunkPositionBytes + positionInChunk);
    }
  }

  private static long lastOffset(ByteBuffer chunk, int positionInChunk) {
    return chunk.getLong(positionInChunk + BatchFormat.BASE_OFFSET)
        + chunk.getInt(positionInChunk + BatchFormat.LAST_OFFSET_DELTA);
  }

  private ByteBuffer readAt(long positionBytes, long maxBytes, ReadTarget target)
      throws IOException {
    int count = (int) Math.min(maxBytes, sizeBytes - positionBytes);
    ByteBuffer bytes = target.allocate(count);
    int bytesRead = file.read(bytes, positionBytes);
    if (bytesRead < count) {
      throw new CorruptBatchException(
              "unexpected end of file after reading %d bytes".formatted(bytesRead))
          .withLocation(path, positionBytes);
    }
    return bytes.flip();
  }
}
