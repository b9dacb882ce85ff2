package io.ottla.storage.record;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.ottla.platform.memory.DecodingMemory;
import io.ottla.storage.record.BatchPart.Content;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
 *   <li>A thread decompresses more than {@link BatchPart#MAX_HEAP_BYTES} only while it holds {@link
 *       DecodingMemory}. That covers a buffer of {@link Decompressor#BUFFER_BYTES}, and one part.
 *   <li>Copies of a batch share their parts through a cache. The garbage collector may clear any
 *       part, even while the next ones are being added.
 * </ul>
 */
final class BatchSplitter {
  private static final Logger LOG = LoggerFactory.getLogger(BatchSplitter.class);

  /** Holds at least a batch that fills the buffer for decompressing, and its parts. */
  private static final long CACHE_BYTES =
      Math.max(
          Runtime.getRuntime().maxMemory() / 8, Decompressor.BUFFER_BYTES + RecordBatch.MAX_BYTES);

  /** An uncompressed batch of this size has one part, so it is not looked up in the cache. */
  private static final int MAX_SMALL_BATCH_BYTES = 64 * 1024;

  /** A reader drops a larger batch instead of waiting with it for a small permit. */
  private static final int MAX_WAITING_BATCH_BYTES = 1 << 20;

  private static final int ENTRY_OVERHEAD_BYTES = 1024;

  /** The batches that have several parts or are corrupt, by checksum. */
  static final Cache<Integer, Entry> CACHE =
      Caffeine.newBuilder()
          .softValues()
          .maximumWeight(CACHE_BYTES)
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
  record Entry(ByteBuffer source, List<CachedPart> parts, @Nullable String corruption) {
    int sizeBytes() {
      int partsBytes = parts.stream().mapToInt(CachedPart::sizeBytes).sum();
      return ENTRY_OVERHEAD_BYTES + source.remaining() + partsBytes;
    }
  }

  private record CachedPart(long endDelta, int sizeBytes, SoftReference<Content> content) {}

  private BatchSplitter() {}

  /** Returns the part that is nearest to an offset, and blocks if that needs memory in use. */
  static Content partAt(RecordBatch batch, long offset) throws CorruptBatchException {
    Content part = findWithoutReserving(batch, offset);
    if (part != null) {
      return part;
    }
    try (var _ = DecodingMemory.reserveNext(Decompressor.RESERVATION_BYTES)) {
      return splitLarge(batch, offset);
    }
  }

  /** Like {@link #partAt}, but throws if the memory is in use. */
  static Content tryPartAt(RecordBatch batch, long offset)
      throws CorruptBatchException, DecompressionBusyException {
    if (batch.sizeBytes() > MAX_WAITING_BATCH_BYTES && batch.compression() != Compression.NONE) {
      Content cached = findCached(batch, offset);
      if (cached != null) {
        return cached;
      }
      DecompressionBusyException.checkSmallPermit();
    }
    Content part = findWithoutReserving(batch, offset);
    if (part != null) {
      return part;
    }
    try (var _ = DecompressionBusyException.reserveOrThrow(Decompressor.RESERVATION_BYTES)) {
      return splitLarge(batch, offset);
    }
  }

  /**
   * Returns the records below an offset within the batch as one part, and decompresses little more
   * than those.
   *
   * @return null if the batch must be split as a whole instead
   */
  static @Nullable Content prefixOf(RecordBatch batch, long endOffset) {
    if (batch.compression() != Compression.GZIP
        || CACHE.getIfPresent(batch.storedChecksum()) != null) {
      return null;
    }
    var finder = new PrefixFinder(endOffset - batch.baseOffset());
    try (var _ = Decompressor.acquireSmallPermit()) {
      var buffer = new GrowableBuffer(0, BatchPart.MAX_HEAP_BYTES);
      GzipCodec.INSTANCE.decompressUntil(batch.payload(), buffer, finder::find);
      Content prefix = finder.prefix();
      return prefix != null && new PartFinder(batch).split(prefix).size() == 1 ? prefix : null;
    } catch (CorruptBatchException e) {
      return null; // Splitting distinguishes a large batch from a corrupt one.
    }
  }

  /** Returns null if the part is not in the cache, and the batch is too large to decompress. */
  private static @Nullable Content findWithoutReserving(RecordBatch batch, long offset)
      throws CorruptBatchException {
    boolean isSmall =
        batch.compression() == Compression.NONE && batch.sizeBytes() <= MAX_SMALL_BATCH_BYTES;
    Content cached = isSmall ? null : findCached(batch, offset);
    if (cached != null) {
      return cached;
    }
    try (var _ =
        batch.compression() == Compression.NONE ? null : Decompressor.acquireSmallPermit()) {
      ByteBuffer records;
      try {
        records =
            Codec.of(batch.compression()).decompress(batch.payload(), BatchPart.MAX_HEAP_BYTES);
      } catch (CorruptBatchException.TooLarge e) {
        return null;
      }
      List<Content> parts = new PartFinder(batch).findRemaining(Codec.withArray(records));
      return parts.size() == 1 ? parts.getFirst() : cacheCopies(batch, parts, offset);
    } catch (CorruptBatchException e) {
      throw recordCorruption(batch, e);
    }
  }

  private static Content splitLarge(RecordBatch batch, long offset) throws CorruptBatchException {
    Content cached = findCached(batch, offset);
    if (cached != null) {
      return cached;
    }
    try {
      try {
        return split(batch, offset, Decompressor.BUFFER_BYTES);
      } catch (CorruptBatchException e) {
        if (batch.compression() != Compression.ZSTD
            || e instanceof CorruptBatchException.TooLarge) {
          throw e;
        }
        // Only streaming limits the window of a frame, and all replicas must agree.
        return split(batch, offset, DecodedSize.MAX_BYTES);
      }
    } catch (CorruptBatchException e) {
      throw recordCorruption(batch, e);
    }
  }

  /**
   * Decompresses a batch through a buffer of the given size. One that was stored with a larger heap
   * may not fit. Its other parts are then dropped as they are checked, and none is cached.
   */
  static Content split(RecordBatch batch, long offset, int bufferBytes)
      throws CorruptBatchException {
    var finder = new PartFinder(batch);
    var buffer =
        new GrowableBuffer(
            bufferBytes, DecodedSize.MAX_BYTES, bytes -> finder.drain(bytes, offset));
    Codec.of(batch.compression()).decompress(batch.payload(), buffer);
    List<Content> parts = finder.findRemaining(buffer.view());
    if (!finder.hasDrained()) {
      return cacheCopies(batch, parts, offset);
    }
    Content kept = finder.keptPart();
    return kept != null ? kept : parts.get(indexOfNearest(batch, parts, offset)).copy();
  }

  private static int indexOfNearest(RecordBatch batch, List<Content> parts, long offset) {
    int index = parts.size() - 1;
    while (index > 0 && offset < batch.baseOffset() + parts.get(index).firstDelta()) {
      index--;
    }
    return index;
  }

  private static @Nullable Content findCached(RecordBatch batch, long offset)
      throws CorruptBatchException {
    Entry entry = CACHE.getIfPresent(batch.storedChecksum());
    if (entry == null || !entry.source().equals(batch.checksummedBytes())) {
      return null;
    }
    if (entry.corruption() != null) {
      throw new CorruptBatchException(entry.corruption());
    }
    for (CachedPart part : entry.parts()) {
      if (offset < batch.baseOffset() + part.endDelta()) {
        return part.content().get();
      }
    }
    return entry.parts().getLast().content().get();
  }

  /**
   * Gives each part its own array, so that a reader of one does not retain the others. Returns the
   * one that is nearest to the offset.
   */
  private static Content cacheCopies(RecordBatch batch, List<Content> views, long offset) {
    int nearestIndex = indexOfNearest(batch, views, offset);
    Content nearest = views.get(nearestIndex).copy();
    List<CachedPart> parts = new ArrayList<>(views.size());
    for (Content view : views) {
      Content part = parts.size() == nearestIndex ? nearest : view.copy();
      parts.add(
          new CachedPart(part.endDelta(), part.bytes().remaining(), new SoftReference<>(part)));
    }
    CACHE.put(batch.storedChecksum(), new Entry(copy(batch.checksummedBytes()), parts, null));
    return nearest;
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
