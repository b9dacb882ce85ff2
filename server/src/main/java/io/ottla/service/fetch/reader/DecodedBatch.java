package io.ottla.service.fetch.reader;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The decoded records of one batch, shared by all of its readers. Immutable except for {@link
 * #form}, which any thread may call.
 */
public final class DecodedBatch {
  /** The approximate size of a batch without records, and of its place among others. */
  private static final int BATCH_OVERHEAD_BYTES = 500;

  /** The approximate size of the objects around a record's bytes. */
  private static final int RECORD_OVERHEAD_BYTES = 200;

  private static final long LARGE_BYTES = 1024 * 1024;

  private final long baseOffset;
  private final long nextOffset;
  private final List<StoredRecord> records;
  private final long contentBytes;
  private volatile @Nullable Object form;

  private DecodedBatch(
      long baseOffset, long nextOffset, List<StoredRecord> records, long contentBytes) {
    this.baseOffset = baseOffset;
    this.nextOffset = nextOffset;
    this.records = records;
    this.contentBytes = contentBytes;
  }

  /**
   * Decodes a batch. A batch of control records has no records for readers.
   *
   * @param readBytes the size of the read that the batch was a part of. Whoever keeps a small part
   *     does not keep the whole read in memory
   */
  static DecodedBatch of(RecordBatch batch, int readBytes) throws CorruptBatchException {
    List<StoredRecord> records = batch.isControl() ? List.of() : toKeep(batch, readBytes).records();
    long contentBytes = 0;
    for (StoredRecord record : records) {
      contentBytes += RecordCollector.sizeBytes(record);
    }
    return new DecodedBatch(batch.baseOffset(), batch.nextOffset(), records, contentBytes);
  }

  /** Returns the batch, with bytes of its own if its records will be views on a larger read. */
  private static RecordBatch toKeep(RecordBatch batch, int readBytes) throws CorruptBatchException {
    if (batch.compression() != Compression.NONE || batch.sizeBytes() >= readBytes / 2) {
      return batch;
    }
    ByteBuffer own = ByteBuffer.allocate(batch.sizeBytes());
    return RecordBatch.wrap(own.put(batch.bytes()).flip());
  }

  /** Returns the first offset that the batch covers. */
  public long baseOffset() {
    return baseOffset;
  }

  /** Returns the offset after the last one that the batch covers. */
  public long nextOffset() {
    return nextOffset;
  }

  /**
   * Returns the records, with growing offsets. There are fewer records than offsets if some were
   * compacted away.
   */
  public List<StoredRecord> records() {
    return records;
  }

  /**
   * Returns whether the batch is so large that only the requested records should be converted to
   * text.
   */
  public boolean isLarge() {
    return contentBytes > LARGE_BYTES;
  }

  /** Returns the approximate memory that the batch takes, including its later form as text. */
  long memoryBytes() {
    return BATCH_OVERHEAD_BYTES
        + (long) RECORD_OVERHEAD_BYTES * records.size()
        + (isLarge() ? 1 : 3) * contentBytes;
  }

  /**
   * Returns the form that {@code make} creates from this batch. The batch keeps the form, so that
   * the next reader need not create it again. Not to be used if the batch {@link #isLarge}. There
   * is one form per batch, so all callers must ask for the same form. Two callers at the same
   * moment may both create it.
   */
  public <T> T form(Class<T> type, Function<DecodedBatch, T> make) {
    Object made = form;
    if (made == null) {
      made = make.apply(this);
      form = made;
    }
    return type.cast(made);
  }

  /**
   * Returns the index of the first record at or after the offset, or the number of records if there
   * is none.
   */
  public int indexOf(long offset) {
    int low = 0;
    int high = records.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (records.get(middle).offset() < offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Consecutive records of one batch, with the indexes {@code [from, to)}. Immutable.
   *
   * @param from the first index, inclusive
   * @param to the last index, exclusive and greater than {@code from}
   */
  public record RecordRun(DecodedBatch batch, int from, int to) {
    /** Returns the records of this run. */
    public List<StoredRecord> records() {
      return batch.records().subList(from, to);
    }

    /** Returns the records of all runs in one list. */
    public static List<StoredRecord> records(List<RecordRun> runs) {
      List<StoredRecord> records = new ArrayList<>();
      for (RecordRun run : runs) {
        records.addAll(run.records());
      }
      return records;
    }
  }
}
