package io.ottla.storage.segment;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.NonWritableChannelException;
import java.time.Duration;

/**
 * Runs reads and lookups on the object of one offloaded segment. Thread-safe.
 *
 * <p>Invariant: no failure is reported as a {@link CorruptBatchException}, which would make queues
 * and searches skip records. The fault may lie in the cache or the network, and a damaged object
 * can be replaced with an earlier version.
 */
final class RemoteSegmentReader {
  /** Limits the downloads that retries cause while an object is damaged. */
  private static final long MIN_EVICTION_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** The indexes of the recently read segments of all clusters. */
  private static final Cache<RemoteSegmentReader, SegmentIndexes> INDEXES =
      Caffeine.newBuilder()
          .executor(Runnable::run)
          .maximumWeight(CacheBudget.REMOTE_INDEXES.bytes())
          .weigher((RemoteSegmentReader _, SegmentIndexes indexes) ->
              Segment.HEAP_BYTES + indexes.heapBytes())
          .weakKeys()
          .softValues()
          .build();

  private final RemoteLogStore store;
  private final RemoteSegment object;

  private volatile boolean wasRead;
  private volatile long nextEvictionNanos = System.nanoTime();

  RemoteSegmentReader(RemoteLogStore store, RemoteSegment object) {
    this.store = store;
    this.object = object;
  }

  RemoteSegment object() {
    return object;
  }

  /** Runs a lookup. If a checksum fails, downloads the data again and repeats the lookup once. */
  <T> T run(Segment segment, BatchVerifier verifier, boolean waits, Segment.Lookup<T> lookup)
      throws IOException {
    boolean isRetry = false;
    while (true) {
      try {
        return lookup.apply(
            segment.reader(new ObjectFile(store, object, waits), verifier),
            indexes(segment, waits));
      } catch (CorruptBatchException e) {
        if (isRetry || System.nanoTime() - nextEvictionNanos < 0) {
          store.onFailure(object);
          throw new BucketUnavailableException(object.key(), "the bucket returned damaged data", e);
        }
        isRetry = true;
        nextEvictionNanos = System.nanoTime() + MIN_EVICTION_INTERVAL_NANOS;
        store.evict(object);
      } catch (BucketUnavailableException e) {
        if (!(e instanceof BucketUnavailableException.DownloadPending)) {
          store.onFailure(object);
        }
        throw e;
      }
    }
  }

  private SegmentIndexes indexes(Segment segment, boolean waits) throws IOException {
    SegmentIndexes indexes = INDEXES.getIfPresent(this);
    if (indexes == null) {
      indexes = SegmentObjects.readIndexes(store, object, segment.bounds(), waits);
      INDEXES.put(this, indexes);
      wasRead = true;
    }
    return indexes;
  }

  /**
   * Removes the batches that were read from the cache, so that deleted records do not remain on the
   * disk.
   */
  void close() {
    if (wasRead) {
      INDEXES.invalidate(this);
      store.evict(object);
    }
  }

  /** The object's batches as a read-only file. */
  record ObjectFile(RemoteLogStore store, RemoteSegment object, boolean waits) implements DiskFile {
    @Override
    public int read(ByteBuffer target, long positionBytes) throws IOException {
      int count = Math.clamp(sizeBytes() - positionBytes, 0, target.remaining());
      if (count > 0) {
        store.read(object, target.slice(target.position(), count), positionBytes, waits);
        target.position(target.position() + count);
      }
      return count;
    }

    @Override
    public long sizeBytes() {
      return object.logBytes();
    }

    @Override
    public void write(ByteBuffer source, long positionBytes) {
      throw new NonWritableChannelException();
    }

    @Override
    public void truncate(long sizeBytes) {
      throw new NonWritableChannelException();
    }

    @Override
    public void force() {}

    @Override
    public void close() {}
  }
}
