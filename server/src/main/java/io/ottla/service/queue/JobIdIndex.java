package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.append.Event;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.JobPage;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds jobs by the id in their records, independently of the deduplication window. The first
 * search of a queue's partition reads all its unfinished, dead and recently cancelled jobs, and
 * caches the hashes of their ids. Later searches read only the jobs published since. Thread-safe.
 *
 * <p>Invariant: below its {@code endOffset}, an index has every such job with an id. That stays
 * true because a finished job remains finished until the {@linkplain JobPage#epoch epoch} changes.
 */
final class JobIdIndex {
  private static final int MAX_CACHE_BYTES = CacheBudget.JOB_IDS.bytes();
  private static final int INDEX_BYTES = 256;
  private static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;

  /** One partition may use half of the cache. */
  private static final int MAX_ENTRIES = MAX_CACHE_BYTES / 2 / ENTRY_BYTES;

  /** An index grows by an eighth, so that unused capacity does not evict other indexes. */
  private static final int GROWTH_DIVISOR = 8;

  /** The age from which a full index is rebuilt, which drops the jobs that have finished. */
  private static final long REBUILD_AFTER_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Cache<CacheKey, PartitionIndex> cache =
      Caffeine.newBuilder()
          .softValues()
          .maximumWeight(MAX_CACHE_BYTES)
          .<CacheKey, PartitionIndex>weigher((_, index) -> index.heapBytes())
          .executor(Runnable::run)
          .build();

  /** A restored or recovered cluster has the same queues, but other jobs at some offsets. */
  private record CacheKey(UUID historyId, QueueKey queue) {}

  /**
   * Returns the offsets of the jobs with an id, in ascending order. Some may have finished. Corrupt
   * ones are left out, and so are those that the bucket cannot supply now; see {@link
   * JobReader#trySkip}. The reader counts both.
   *
   * @param id the id in UTF-8
   * @param limit the number of offsets at which the search may stop
   */
  SortedSet<Long> find(JobReader reader, byte[] id, int limit) throws IOException {
    var key = new CacheKey(reader.partition.cluster().historyId(), reader.partition.key());
    long epoch = reader.page(Optional.empty(), 0, 0).epoch();
    PartitionIndex index =
        cache
            .asMap()
            .compute(
                key,
                (_, old) -> old != null && old.isValid(epoch) ? old : new PartitionIndex(epoch));
    Search search = new Search(reader, index, id);
    long nextOffset = index.endOffset();
    for (long candidate : index.candidates(Arrays.hashCode(id))) {
      if (search.found.size() < limit) {
        search.examine(candidate);
      }
    }
    boolean hasMore = true;
    while (hasMore && search.found.size() < limit) {
      JobPage page = reader.page(Optional.empty(), nextOffset, QueueState.NEVER);
      for (DeliveryRange range : page.trackedOrCancelled()) {
        for (long offset = range.first();
            offset < range.end() && search.found.size() < limit;
            offset++) {
          search.examine(offset);
        }
      }
      cache.asMap().replace(key, index, index); // updates the weight
      nextOffset = page.nextOffset();
      hasMore = page.hasMore();
    }
    return search.found;
  }

  private static final class Search {
    final SortedSet<Long> found = new TreeSet<>();
    private final JobReader reader;
    private final PartitionIndex index;
    private final byte[] wantedId;

    Search(JobReader reader, PartitionIndex index, byte[] wantedId) {
      this.reader = reader;
      this.index = index;
      this.wantedId = wantedId;
    }

    void examine(long offset) throws IOException {
      if (reader.isSkipped(offset)) {
        reader.noteUnreadable(offset);
        return;
      }
      try {
        StoredRecord record = reader.recordAt(offset);
        byte[] id = record == null ? null : idOf(record);
        // An unreadable job may be read later, so the index must end before it.
        if (reader.unreadable().isEmpty()) {
          index.add(offset, id);
        }
        if (Arrays.equals(id, wantedId)) {
          found.add(offset);
        }
      } catch (CorruptBatchException e) {
        reader.noteUnreadable(offset);
      } catch (IOException e) {
        if (!reader.trySkip(e)) {
          throw e;
        }
        reader.noteUnreadable(offset);
      }
    }

    private static byte @Nullable [] idOf(StoredRecord record) {
      for (Header header : record.headers().reversed()) {
        if (header.name().equals(Event.ID_HEADER)) {
          return header.value();
        }
      }
      return null;
    }
  }

  /** The offsets and id hashes of one partition's jobs. Concurrent searches extend it together. */
  static final class PartitionIndex {
    private final long epoch;
    private final long createdNanos = System.nanoTime();
    private long[] offsets = new long[1];
    private int[] hashes = new int[1];
    private int size;
    private long endOffset;

    PartitionIndex(long epoch) {
      this.epoch = epoch;
    }

    synchronized boolean isValid(long currentEpoch) {
      return epoch == currentEpoch
          && (size < MAX_ENTRIES || System.nanoTime() - createdNanos < REBUILD_AFTER_NANOS);
    }

    /** Adds the next job, unless the index is full or already covers it. */
    synchronized void add(long offset, byte @Nullable [] id) {
      if (offset < endOffset || size == MAX_ENTRIES) {
        return;
      }
      endOffset = offset + 1;
      if (id != null) {
        if (size == offsets.length) {
          int capacity = Math.min(size + size / GROWTH_DIVISOR + 1, MAX_ENTRIES);
          offsets = Arrays.copyOf(offsets, capacity);
          hashes = Arrays.copyOf(hashes, capacity);
        }
        offsets[size] = offset;
        hashes[size++] = Arrays.hashCode(id);
      }
    }

    synchronized List<Long> candidates(int hash) {
      List<Long> candidates = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        if (hashes[i] == hash) {
          candidates.add(offsets[i]);
        }
      }
      return candidates;
    }

    synchronized long endOffset() {
      return endOffset;
    }

    synchronized int heapBytes() {
      return INDEX_BYTES + offsets.length * ENTRY_BYTES;
    }
  }
}
