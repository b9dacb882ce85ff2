package io.ottla.storage.ids;

import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.segment.CorruptRange;
import io.ottla.storage.segment.ReadResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Stores {@link IdRecord}s in the segments of a log. Each offset has one <i>block</i>: a batch with
 * one value, which consists of up to {@value #MAX_RECORDS} records. Threads are as for the log.
 */
record IdBlocks(PartitionLog log) {
  static final int MAX_RECORDS = 256;
  static final int MAX_BYTES = MAX_RECORDS * IdRecord.BYTES;

  private static final int MAX_READ_BYTES = 256 << 10;

  /** Receives blocks. */
  @FunctionalInterface
  interface Visitor {
    /** The records start at position 0, and are valid only during the call. */
    void visit(long offset, ByteBuffer records) throws IOException;
  }

  /** Appends the remaining records of a buffer, without consuming it. */
  void append(ByteBuffer records, int leaderEpoch, long nowMs) throws IOException {
    for (int at = records.position(); at < records.limit(); at += MAX_BYTES) {
      var batch = new RecordBatchBuilder(Compression.NONE);
      ByteBuffer block = records.slice(at, Math.min(MAX_BYTES, records.limit() - at));
      batch.append(nowMs, null, block, List.of());
      log.append(batch.build(), leaderEpoch, nowMs);
    }
  }

  /** Visits the blocks at {@code [fromOffset, toOffset)} that have not been deleted, in order. */
  void read(long fromOffset, long toOffset, Visitor visitor) throws IOException {
    long offset = Math.max(fromOffset, log.startOffset());
    while (offset < toOffset) {
      int maxBytes = (int) Math.min((toOffset - offset - 1) * MAX_BYTES + 1, MAX_READ_BYTES);
      if (log.read(offset, maxBytes) instanceof ReadResult.Batches(ByteBuffer bytes, _)) {
        for (RecordBatch batch : RecordBatches.iterate(bytes)) {
          RecordScanner values = batch.scanner();
          if (batch.baseOffset() < toOffset && values.next()) {
            visitor.visit(batch.baseOffset(), values.value().slice());
          }
          offset = batch.nextOffset();
        }
      }
      offset = Math.max(offset, log.startOffset());
    }
  }

  /** Returns the offset after the last block that is deleted, or corrupt and not yet repaired. */
  long intactFrom() {
    return log.repair().knownCorruptRanges().stream()
        .mapToLong(CorruptRange::nextOffset)
        .reduce(log.startOffset(), Math::max);
  }
}
