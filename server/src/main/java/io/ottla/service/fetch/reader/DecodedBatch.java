package io.ottla.service.fetch.reader;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The decoded records of one {@link BatchPart}, which is usually a whole batch, shared by all its
 * readers. Thread-safe, and immutable except for the results cached by {@link #encoded} and {@link
 * #withDecodedValues}.
 */
public final class DecodedBatch {
  /** Estimated heap size of an empty batch, including its cache entry. */
  private static final int BATCH_OVERHEAD_BYTES = 500;

  private static final long LARGE_BATCH_BYTES = 1024 * 1024;

  /** The growth of a batch up to which its decoded values are cached. */
  private static final int MAX_CACHED_GROWTH = 4;

  /** What an encoding may add to a record, mostly for the name of its topic. */
  private static final int MAX_ENCODING_OVERHEAD_BYTES = 512;

  /** Bounds the work for a reader that needs only one record. */
  private static final int MAX_CACHED_VALUES = 4096;

  private final long baseOffset;
  private final long nextOffset;
  private final int leaderEpoch;
  private final List<StoredRecord> records;
  private final long contentBytes;
  private final boolean hasFramedValues;
  private volatile @Nullable Object cachedEncoding;
  private volatile @Nullable CachedValues cachedValues;

  private record CachedValues(long registryRevision, DecodedBatch batch) {}

  private DecodedBatch(
      long baseOffset,
      long nextOffset,
      int leaderEpoch,
      List<StoredRecord> records,
      long contentBytes) {
    this.baseOffset = baseOffset;
    this.nextOffset = nextOffset;
    this.leaderEpoch = leaderEpoch;
    this.records = records;
    this.contentBytes = contentBytes;
    this.hasFramedValues = hasFramedValues(records);
  }

  private static boolean hasFramedValues(List<StoredRecord> records) {
    for (StoredRecord record : records) {
      if (ValueDecoder.hasFramedPart(record)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Decodes the part of a batch that covers an offset. A control batch yields no records.
   *
   * @param readBytes the size of the read buffer that contains the batch. A small batch is copied,
   *     so that caching it does not retain the entire buffer
   */
  static DecodedBatch of(RecordBatch batch, long offset, int readBytes)
      throws CorruptBatchException, DecompressionBusyException {
    if (batch.isControl()) {
      return new DecodedBatch(
          batch.baseOffset(), batch.nextOffset(), batch.leaderEpoch(), List.of(), 0);
    }
    BatchPart part = copyIfSmallSlice(batch, readBytes).tryPartAt(offset);
    List<StoredRecord> records = part.records();
    long contentBytes = 0;
    for (StoredRecord record : records) {
      contentBytes += RecordCollector.heapBytes(record);
    }
    return new DecodedBatch(
        part.baseOffset(), part.nextOffset(), batch.leaderEpoch(), records, contentBytes);
  }

  /** Copies the batch if its records would otherwise be views of a much larger buffer. */
  private static RecordBatch copyIfSmallSlice(RecordBatch batch, int readBytes)
      throws CorruptBatchException {
    if (batch.compression() != Compression.NONE || batch.sizeBytes() >= readBytes / 2) {
      return batch;
    }
    ByteBuffer copy = ByteBuffer.allocate(batch.sizeBytes());
    return RecordBatch.wrap(copy.put(batch.bytes()).flip());
  }

  /**
   * Returns a batch with copies of some records, so that a response neither retains nor encodes the
   * other records.
   *
   * @param selected at least one record, in offset order
   */
  static DecodedBatch copyOf(List<StoredRecord> selected) {
    List<StoredRecord> copies = new ArrayList<>(selected.size());
    long contentBytes = 0;
    for (StoredRecord record : selected) {
      copies.add(record.detach());
      contentBytes += RecordCollector.heapBytes(record);
    }
    return new DecodedBatch(
        selected.getFirst().offset(), selected.getLast().offset() + 1, -1, copies, contentBytes);
  }

  /** Returns the first offset that the batch covers. */
  public long baseOffset() {
    return baseOffset;
  }

  /** Returns the offset after the last one that the batch covers. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Returns the leader epoch of the records, or -1 for a {@linkplain #copyOf copy}. */
  public int leaderEpoch() {
    return leaderEpoch;
  }

  /** Returns the records in offset order. Compaction may have left gaps between the offsets. */
  public List<StoredRecord> records() {
    return records;
  }

  /**
   * Returns whether the batch is so large that only the requested records should be converted to
   * text.
   */
  public boolean isLarge() {
    return contentBytes > LARGE_BATCH_BYTES;
  }

  /**
   * Returns the estimated heap size of the batch, including the decoded values and the text
   * encodings that may be cached later.
   */
  long memoryBytes() {
    long ownBytes =
        BATCH_OVERHEAD_BYTES
            + (long) BatchPart.RECORD_HEAP_BYTES * records.size()
            + (isLarge() ? 1 : 3) * contentBytes;
    return mayCacheValues() ? (1 + MAX_CACHED_GROWTH) * ownBytes : ownBytes;
  }

  /** Estimates the memory that a run of the given length retains for the batch's other records. */
  long memoryBytesOutside(int runLength, long runContentBytes) {
    return contentBytes
        - runContentBytes
        + (long) BatchPart.RECORD_HEAP_BYTES * (records.size() - runLength);
  }

  private boolean mayCacheValues() {
    return hasFramedValues && !isLarge() && records.size() <= MAX_CACHED_VALUES;
  }

  /** Returns whether any key or value starts with what may be a schema id. */
  boolean hasFramedValues() {
    return hasFramedValues;
  }

  /**
   * Returns the same records with decoded values, and caches them for other readers until the
   * registry changes. Concurrent callers may each decode them.
   *
   * @return this batch if the result would be too large to cache, needs too many schemas, or lacks
   *     memory now. The caller must then decode the records that it needs
   */
  DecodedBatch withDecodedValues(ValueDecoder decoder) throws LeaderCallException {
    if (!mayCacheValues()) {
      return this;
    }
    long revision = decoder.revision();
    CachedValues cached = cachedValues;
    if (cached != null && cached.registryRevision() == revision) {
      return cached.batch();
    }
    long maxBytes =
        MAX_CACHED_GROWTH * contentBytes + (long) BatchPart.RECORD_HEAP_BYTES * records.size();
    return decoder
        .tryDecodeAll(records, maxBytes, decoded -> cache(revision, decoded))
        .orElse(this);
  }

  private DecodedBatch cache(long revision, Optional<List<StoredRecord>> decoded) {
    DecodedBatch batch = this;
    if (decoded.isPresent()) {
      long decodedBytes = decoded.get().stream().mapToLong(RecordCollector::heapBytes).sum();
      batch = new DecodedBatch(baseOffset, nextOffset, leaderEpoch, decoded.get(), decodedBytes);
    }
    cachedValues = new CachedValues(revision, batch);
    return batch;
  }

  /**
   * Returns the batch's response encoding, computing it with {@code encoder} on first use and
   * caching it for other readers. Only one value is cached, so all callers must request the same
   * encoding. Concurrent callers may each compute it. Must not be used if the batch {@link
   * #isLarge}.
   *
   * @param sizeBytes measures the encoding, which is not cached if escapes have made it much larger
   *     than {@link #memoryBytes} assumes
   */
  public <T> T encoded(
      Class<T> type, Function<DecodedBatch, T> encoder, ToLongFunction<T> sizeBytes) {
    Object encoding = cachedEncoding;
    if (encoding == null) {
      T computed = encoder.apply(this);
      if (sizeBytes.applyAsLong(computed)
          <= 2 * contentBytes + (long) MAX_ENCODING_OVERHEAD_BYTES * records.size()) {
        cachedEncoding = computed;
      }
      return computed;
    }
    return type.cast(encoding);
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
   * A run of consecutive records in one batch, with indexes {@code [from, to)}. Immutable.
   *
   * @param from the start index, inclusive
   * @param to the end index, exclusive; greater than {@code from}
   */
  public record RecordRun(DecodedBatch batch, int from, int to) {
    /** Returns a run with a copy of one record. */
    public static RecordRun of(StoredRecord record) {
      return new RecordRun(copyOf(List.of(record)), 0, 1);
    }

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
