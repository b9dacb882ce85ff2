package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The uncompressed records of a batch at the offsets {@code [baseOffset, nextOffset)}. The parts of
 * a batch cover its offsets without gaps, and most batches have only one. Immutable.
 *
 * <p>Invariant: a part has one record, or needs at most {@link #MAX_HEAP_BYTES} once its records
 * are decoded. A reader that holds one part at a time therefore needs little memory, whatever the
 * batch contains.
 */
public final class BatchPart {
  /** The limit on the bytes of a part's records plus the estimated size of their objects. */
  public static final int MAX_HEAP_BYTES = RecordBatch.MAX_BYTES;

  /** The estimated size of the objects of a {@link StoredRecord}, without its headers. */
  public static final int RECORD_HEAP_BYTES = 248;

  /** The estimated size of the objects of a {@link Header}. */
  public static final int HEADER_HEAP_BYTES = 96;

  private final RecordBatch batch;
  private final Content content;

  /**
   * What a part has in common with the same part of any copy of its batch.
   *
   * @param firstDelta the first offset, relative to the base offset of the batch
   * @param endDelta the exclusive end of the offsets, relative to the base offset of the batch
   * @param bytes the well-formed records, which must not be modified
   */
  record Content(int firstDelta, long endDelta, int recordCount, ByteBuffer bytes) {
    /** Returns a copy with its own array. */
    Content copy() {
      ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
      return new Content(firstDelta, endDelta, recordCount, copy);
    }
  }

  BatchPart(RecordBatch batch, Content content) {
    this.batch = batch;
    this.content = content;
  }

  public long baseOffset() {
    return batch.baseOffset() + content.firstDelta();
  }

  public long nextOffset() {
    return batch.baseOffset() + content.endDelta();
  }

  /** Returns a cursor over the records of this part. */
  public RecordScanner scanner() {
    return new RecordScanner(batch, content, nextOffset());
  }

  /** Decodes the records. Keys and values are views, which may be backed by the batch's bytes. */
  public List<StoredRecord> records() throws CorruptBatchException {
    List<StoredRecord> records = new ArrayList<>(content.recordCount());
    RecordScanner scanner = scanner();
    while (scanner.next()) {
      records.add(scanner.record());
    }
    return records;
  }

  Content content() {
    return content;
  }
}
