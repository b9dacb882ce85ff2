package io.ottla.storage.record;

import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;

/** Iterates over consecutive record batches in a buffer. */
public final class RecordBatches {
  private RecordBatches() {}

  /**
   * Returns views of the batches in {@code [position, limit)}, without verifying checksums. On a
   * malformed or truncated batch, the iterator throws an {@link UncheckedIOException} that wraps a
   * {@link CorruptBatchException}. This cannot happen for batches read from {@code PartitionLog}.
   */
  public static Iterable<RecordBatch> iterate(ByteBuffer bytes) {
    return () -> new BatchIterator(bytes.slice());
  }

  private static final class BatchIterator implements Iterator<RecordBatch> {
    private final ByteBuffer bytes;
    private int position;

    BatchIterator(ByteBuffer bytes) {
      this.bytes = bytes;
    }

    @Override
    public boolean hasNext() {
      return position < bytes.limit();
    }

    @Override
    public RecordBatch next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      try {
        int size = BatchFormat.sizeBytesAt(bytes, position);
        if (size == 0 || size > bytes.limit() - position) {
          throw new CorruptBatchException("the batch is truncated");
        }
        RecordBatch batch = RecordBatch.wrap(bytes.slice(position, size));
        position += size;
        return batch;
      } catch (CorruptBatchException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
