package io.ottla.cluster.maintenance.index;

import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.serving.append.Event;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.index.IndexEntries;
import io.ottla.storage.index.IndexQuery.Field;
import io.ottla.storage.index.SipHash;
import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/**
 * Collects the entries of one index file from a log. Single-use and not thread-safe.
 *
 * <p>Invariant: the entries are those of exactly the committed records from the base offset up to
 * {@link #nextOffset}, also after a read has failed.
 */
final class FileBuilder {
  private static final int READ_BYTES = 256 * 1024;

  private final IndexedLog log;
  private final IndexEntries entries;
  private final long endOffset;
  private long nextOffset;
  private long logBytes;

  /** Creates a builder for as much of {@code [baseOffset, endOffset)} as fits into a file. */
  FileBuilder(IndexedLog log, long baseOffset, long endOffset, SipHash function) {
    this.log = log;
    this.entries = new IndexEntries(baseOffset, function);
    this.endOffset = Math.min(endOffset, baseOffset + IndexEntries.MAX_OFFSETS);
    this.nextOffset = baseOffset;
  }

  /** Reads until the file is complete, or the time is over after at least one read. */
  void read(BooleanSupplier isTimeOver) throws IOException {
    do {
      if (!(log.reader().read(log.topicId(), log.partition(), nextOffset, READ_BYTES)
              instanceof PartitionRead.Batches(ByteBuffer bytes, _))
          || !bytes.hasRemaining()) {
        throw new IOException("the replica does not have offset " + nextOffset);
      }
      for (RecordBatch batch : RecordBatches.iterate(bytes)) {
        add(batch);
        FilterThrottle.yieldIfVirtual();
      }
    } while (!isComplete() && !isTimeOver.getAsBoolean());
  }

  private boolean isComplete() {
    return nextOffset >= endOffset || entries.isFull();
  }

  private void add(RecordBatch batch) throws CorruptBatchException {
    if (!isComplete() && nextOffset <= batch.baseOffset()) {
      logBytes += batch.sizeBytes();
    }
    while (nextOffset < batch.nextOffset() && !isComplete()) {
      if (batch.isControl() || batch.recordCount() == 0) {
        nextOffset = Math.min(endOffset, batch.nextOffset());
      } else {
        add(batch.partAt(nextOffset));
      }
    }
  }

  private void add(BatchPart part) throws CorruptBatchException {
    RecordScanner records = part.scanner();
    while (records.next() && records.offset() < endOffset) {
      if (entries.isFull()) {
        return;
      }
      if (records.offset() >= nextOffset) {
        add(records);
        nextOffset = records.offset() + 1;
      }
    }
    nextOffset = Math.min(endOffset, part.nextOffset());
  }

  private void add(RecordScanner record) throws CorruptBatchException {
    if (log.id().field() == Field.ID) {
      byte[] id = Event.storedId(record.recordHeaders());
      if (id != null) {
        entries.add(record.offset(), ByteBuffer.wrap(id), false);
      }
    } else if (record.hasKey()) {
      ByteBuffer key = record.key();
      entries.add(record.offset(), key, ValueDecoder.isFramed(key));
    }
  }

  IndexEntries entries() {
    return entries;
  }

  long nextOffset() {
    return nextOffset;
  }

  /** Returns the size of the batches that start in the range that has been read. */
  long logBytes() {
    return logBytes;
  }
}
