package io.ottla.storage.record;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.ottla.storage.record.BatchPart.Content;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decompresses stored batches, checks their records and splits them into {@linkplain BatchPart
 * parts}. All readers of the process get their records from here. Thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A batch is checked as a whole before any part of it is returned. The result depends only on
 *       its bytes, so all replicas agree on whether it is corrupt. Only {@link #prefixOf} leaves
 *       that to its caller.
 *   <li>A thread decompresses more than {@link BatchPart#MAX_HEAP_BYTES} only while it holds a
 *       slot, which is a reservation of twice {@link DecodedSize#MAX_BYTES}. It only computes until
 *       it releases the slot, so any thread may wait for one, including an apply thread.
 *   <li>Copies of a batch use the same slot, and share the result through a cache. The garbage
 *       collector may clear that cache.
 * </ul>
 */
final class BatchSplitter {
  private static final Logger LOG = LoggerFactory.getLogger(BatchSplitter.class);

  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** The slots reserve an eighth of the heap, but there is at least one. */
  private static final List<ReentrantLock> SLOTS =
      Stream.generate(() -> new ReentrantLock(true))
          .limit(Math.clamp(HEAP_BYTES / 8 / (2L * DecodedSize.MAX_BYTES), 1, 16))
          .toList();

  /** An uncompressed batch of this size has one part, so it is not looked up in the cache. */
  private static final int MAX_SMALL_BATCH_BYTES = 64 * 1024;

  private static final int ENTRY_OVERHEAD_BYTES = 1024;

  /** The batches that have several parts or are corrupt, by checksum. */
  private static final Cache<Integer, Entry> CACHE =
      Caffeine.newBuilder()
          .softValues()
          .maximumWeight(Math.max(HEAP_BYTES / 8, DecodedSize.MAX_BYTES + RecordBatch.MAX_BYTES))
          .weigher((Integer _, Entry entry) -> entry.sizeBytes())
          .expireAfterAccess(Duration.ofSeconds(30))
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .build();

  /**
   * The result of splitting a batch.
   *
   * @param source identifies the batch, since a client can choose any checksum
   * @param corruption why the batch has no parts, or null
   */
  private record Entry(ByteBuffer source, List<Content> parts, @Nullable String corruption) {
    int sizeBytes() {
      int partsBytes = parts.stream().mapToInt(part -> part.bytes().remaining()).sum();
      return ENTRY_OVERHEAD_BYTES + source.remaining() + partsBytes;
    }
  }

  private BatchSplitter() {}

  /** Empties the cache, so that a measurement does not depend on earlier batches. */
  static void clearCache() {
    CACHE.invalidateAll();
  }

  /** Returns the parts of a batch, and blocks if that needs a slot that is in use. */
  static List<Content> split(RecordBatch batch) throws CorruptBatchException {
    List<Content> parts = splitWithoutSlot(batch);
    if (parts != null) {
      return parts;
    }
    slotOf(batch).lock();
    return splitAndReleaseSlot(batch);
  }

  /** Returns the parts of a batch without blocking. */
  static List<Content> trySplit(RecordBatch batch)
      throws CorruptBatchException, DecompressionBusyException {
    List<Content> parts = splitWithoutSlot(batch);
    if (parts != null) {
      return parts;
    }
    if (!slotOf(batch).tryLock()) {
      throw new DecompressionBusyException(slotOf(batch));
    }
    return splitAndReleaseSlot(batch);
  }

  /**
   * Returns the records below an offset within the batch as one part, and decompresses little more
   * than those. Never blocks.
   *
   * @return null if the batch must be split as a whole instead
   */
  static @Nullable Content prefixOf(RecordBatch batch, long endOffset) {
    if (batch.compression() != Compression.GZIP
        || CACHE.getIfPresent(batch.storedChecksum()) != null) {
      return null;
    }
    var finder = new PrefixFinder(endOffset - batch.baseOffset());
    try {
      var buffer = new GrowableBuffer(0, BatchPart.MAX_HEAP_BYTES);
      GzipCodec.INSTANCE.decompressUntil(batch.payload(), buffer, finder::find);
      Content prefix = finder.prefix();
      return prefix != null && findParts(batch, prefix).size() == 1 ? prefix : null;
    } catch (CorruptBatchException e) {
      return null; // Splitting distinguishes a large batch from a corrupt one.
    }
  }

  static ReentrantLock slotOf(RecordBatch batch) {
    return SLOTS.get(Math.floorMod(batch.storedChecksum(), SLOTS.size()));
  }

  /** Returns null if the batch is not in the cache, and is too large to decompress. */
  private static @Nullable List<Content> splitWithoutSlot(RecordBatch batch)
      throws CorruptBatchException {
    boolean isSmall =
        batch.compression() == Compression.NONE && batch.sizeBytes() <= MAX_SMALL_BATCH_BYTES;
    List<Content> cached = isSmall ? null : findCached(batch);
    if (cached != null) {
      return cached;
    }
    ByteBuffer uncompressed;
    try {
      uncompressed = batch.decompress(BatchPart.MAX_HEAP_BYTES);
    } catch (CorruptBatchException.TooLarge e) {
      return null;
    } catch (CorruptBatchException e) {
      throw recordCorruption(batch, e);
    }
    try {
      List<Content> parts = findParts(batch, uncompressed);
      return parts.size() == 1 ? parts : cacheCopies(batch, parts);
    } catch (CorruptBatchException e) {
      throw recordCorruption(batch, e);
    }
  }

  private static List<Content> splitAndReleaseSlot(RecordBatch batch) throws CorruptBatchException {
    try {
      List<Content> cached = findCached(batch);
      return cached == null ? splitLarge(batch) : cached;
    } finally {
      slotOf(batch).unlock();
    }
  }

  private static List<Content> splitLarge(RecordBatch batch) throws CorruptBatchException {
    try {
      var buffer = new GrowableBuffer(2 * BatchPart.MAX_HEAP_BYTES, DecodedSize.MAX_BYTES);
      Codec.of(batch.compression()).decompress(batch.payload(), buffer);
      return cacheCopies(batch, findParts(batch, buffer.view()));
    } catch (CorruptBatchException e) {
      throw recordCorruption(batch, e);
    }
  }

  private static List<Content> findParts(RecordBatch batch, ByteBuffer uncompressed)
      throws CorruptBatchException {
    long offsetCount = batch.nextOffset() - batch.baseOffset();
    return findParts(batch, new Content(0, offsetCount, batch.recordCount(), uncompressed));
  }

  /** Checks all records, and returns at least one part. The parts are views of the input. */
  private static List<Content> findParts(RecordBatch batch, Content whole)
      throws CorruptBatchException {
    ByteBuffer uncompressed = whole.bytes();
    var records = new RecordScanner(batch, whole, batch.baseOffset() + whole.endDelta());
    records.checkRecordCount(whole.recordCount());
    List<Content> parts = new ArrayList<>(1);
    int firstDelta = 0;
    int partStart = 0;
    int partRecords = 0;
    long partHeapBytes = 0;
    int position = 0;
    while (records.next()) {
      int sizeBytes = records.recordBytes();
      long heapBytes =
          sizeBytes
              + BatchPart.RECORD_HEAP_BYTES
              + (long) BatchPart.HEADER_HEAP_BYTES * records.checkHeaders();
      if (partRecords > 0 && partHeapBytes + heapBytes > BatchPart.MAX_HEAP_BYTES) {
        int delta = (int) (records.offset() - batch.baseOffset());
        ByteBuffer bytes = uncompressed.slice(partStart, position - partStart);
        parts.add(new Content(firstDelta, delta, partRecords, bytes));
        firstDelta = delta;
        partStart = position;
        partRecords = 0;
        partHeapBytes = 0;
      }
      partRecords++;
      partHeapBytes += heapBytes;
      position += sizeBytes;
    }
    if (position != uncompressed.remaining()) {
      throw new CorruptBatchException(
          uncompressed.remaining() - position + " unexpected bytes after the last record");
    }
    ByteBuffer bytes = uncompressed.slice(partStart, position - partStart);
    parts.add(new Content(firstDelta, whole.endDelta(), partRecords, bytes));
    return parts;
  }

  private static @Nullable List<Content> findCached(RecordBatch batch)
      throws CorruptBatchException {
    Entry entry = CACHE.getIfPresent(batch.storedChecksum());
    if (entry == null || !entry.source().equals(batch.checksummedBytes())) {
      return null;
    }
    if (entry.corruption() != null) {
      throw new CorruptBatchException(entry.corruption());
    }
    return entry.parts();
  }

  /** Gives each part its own array, so that a reader of one does not retain the others. */
  private static List<Content> cacheCopies(RecordBatch batch, List<Content> views) {
    List<Content> parts = new ArrayList<>(views.size());
    for (Content view : views) {
      parts.add(
          new Content(view.firstDelta(), view.endDelta(), view.recordCount(), copy(view.bytes())));
    }
    CACHE.put(batch.storedChecksum(), new Entry(copy(batch.checksummedBytes()), parts, null));
    return parts;
  }

  /** Logs the corruption, and caches it so that other readers neither decompress nor log again. */
  private static CorruptBatchException recordCorruption(
      RecordBatch batch, CorruptBatchException cause) {
    String message = "the batch cannot be decoded: " + cause.getMessage();
    var entry = new Entry(copy(batch.checksummedBytes()), List.of(), message);
    if (!entry.equals(CACHE.asMap().put(batch.storedChecksum(), entry))) {
      LOG.error(
          "treating an undecodable batch as corrupt: baseOffset={} nextOffset={} sizeBytes={}"
              + " reason={}",
          batch.baseOffset(),
          batch.nextOffset(),
          batch.sizeBytes(),
          cause.getMessage());
    }
    return new CorruptBatchException(message, cause);
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }
}
