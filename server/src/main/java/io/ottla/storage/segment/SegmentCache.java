package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.segment.BucketUnavailableException.DownloadPending;
import io.ottla.storage.segment.BucketUnavailableException.ObjectMissing;
import io.ottla.storage.segment.RemoteLogStore.Source;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An LRU cache on disk for chunks of offloaded segments, shared by all clusters of a process.
 * Thread-safe.
 *
 * <p>A read waits for at most three seconds, and not at all once the bucket has been unresponsive
 * for that long. A Kafka fetch returns the partitions that are ready. Chunks have 2 MiB, with three
 * read ahead, which hides more latency than one larger chunk and wastes less on a lookup. The
 * scanner of filtered queues never waits for a download, because one thread serves all queues of a
 * data group.
 *
 * <h2>On disk</h2>
 *
 * One numbered file per chunk. An object's trailer is a chunk of its own. Nothing is fsynced, and
 * {@link #open} deletes all files.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A chunk is readable only if it was downloaded completely.
 *   <li>Readers share a download, and never cancel it. Retries therefore make progress however slow
 *       the bucket is.
 *   <li>Readers stop waiting once the bucket has not completed any download for the timeout. They
 *       hold permits and threads that local reads need too.
 *   <li>The cache grows beyond {@value #MIN_CHUNKS} chunks only up to a quarter of the space that
 *       would be free without it.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Each download has a virtual thread. The monitor guards the mutable fields of the cache and its
 * chunks, and is not held during I/O.
 *
 * <h2>Failure</h2>
 *
 * A failed download is remembered briefly, to limit retries. If a chunk cannot be stored, as on a
 * full disk, its readers bypass the cache.
 */
public final class SegmentCache {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentCache.class);

  private static final int MAX_DOWNLOADS = 16;
  private static final int READ_AHEAD_CHUNKS = 3;
  private static final int MIN_CHUNKS = 16;
  private static final int COPY_BYTES = 128 * 1024;

  /** Bounds the entries to about 2% of the heap, since chunks may be tiny. */
  private static final long MAX_ENTRIES = Runtime.getRuntime().maxMemory() / (16 << 10);

  /** Failures that are at most this far apart belong to one outage. */
  private static final long OUTAGE_GAP_NANOS = Duration.ofSeconds(10).toNanos();

  private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final Disk disk;
  private final Path directory;
  private final Config config;

  /** Least recently used first. */
  private final Map<ChunkId, Chunk> chunks = new LinkedHashMap<>(16, 0.75f, true);

  private long sizeBytes;
  private long limitBytes;
  private int activeDownloads;
  private long startedDownloads;
  private long downloadedBytes;
  private long hits;
  private long misses;

  /** The time since which the bucket has had requests, but has completed none. */
  private long unresponsiveSinceNanos;

  private long outageEndNanos = System.nanoTime();
  private long nextWarningNanos = System.nanoTime();

  /**
   * The sizes and timeouts of a cache. Immutable.
   *
   * @param chunkBytes the size of one download
   * @param timeout the longest time for which a read waits for a chunk
   * @param retryBackoff the time for which a failed download is not repeated
   */
  public record Config(
      long capacityBytes, int chunkBytes, Duration timeout, Duration retryBackoff) {
    /**
     * Returns the production values. The timeout is below that of a read that another node
     * forwards.
     */
    public static Config of(long capacityBytes) {
      return new Config(capacityBytes, 2 << 20, Duration.ofSeconds(3), Duration.ofSeconds(1));
    }
  }

  /**
   * The size of the cache, and its counters since it was opened. Immutable.
   *
   * @param hits the reads that found their chunk on disk
   * @param misses the reads that started a download
   */
  public record Stats(long sizeBytes, long hits, long misses, long downloadedBytes) {}

  /** The keys of segments contain a random part, so they are unique across clusters. */
  private record ChunkId(String key, long positionBytes, long sizeBytes) {
    long endBytes() {
      return positionBytes + sizeBytes;
    }
  }

  private enum State {
    DOWNLOADING,
    STORED,
    NOT_STORED,
    FAILED
  }

  private static final class Chunk {
    final ChunkId id;
    final Path path;
    final long startedNanos = System.nanoTime();
    State state = State.DOWNLOADING;
    @Nullable IOException failure;
    long finishedNanos;

    Chunk(ChunkId id, Path path) {
      this.id = id;
      this.path = path;
    }
  }

  private SegmentCache(Disk disk, Path directory, Config config) {
    this.disk = disk;
    this.directory = directory;
    this.config = config;
    this.limitBytes = config.capacityBytes();
  }

  /** Returns an empty cache. Deletes the directory, which the first download creates again. */
  public static SegmentCache open(Disk disk, Path directory, Config config) throws IOException {
    if (disk.exists(directory)) {
      disk.deleteTree(directory);
    }
    return new SegmentCache(disk, directory, config);
  }

  /** Returns a store that reads from the source through this cache. */
  public RemoteLogStore store(Source source) {
    return new RemoteLogStore() {
      @Override
      public void read(RemoteSegment segment, ByteBuffer target, long positionBytes, boolean waits)
          throws BucketUnavailableException {
        long position = positionBytes;
        while (target.hasRemaining()) {
          int count =
              (int) Math.min(target.remaining(), chunkAt(segment, position).endBytes() - position);
          readChunk(source, segment, target.slice(target.position(), count), position, waits);
          target.position(target.position() + count);
          position += count;
        }
      }

      @Override
      public void evict(RemoteSegment segment) {
        remove(chunk -> chunk.id.key().equals(segment.key()));
      }
    };
  }

  public synchronized Stats stats() {
    return new Stats(sizeBytes, hits, misses, downloadedBytes);
  }

  private ChunkId chunkAt(RemoteSegment segment, long positionBytes) {
    Objects.checkIndex(positionBytes, segment.sizeBytes());
    if (positionBytes >= segment.logBytes()) {
      return new ChunkId(
          segment.key(), segment.logBytes(), segment.sizeBytes() - segment.logBytes());
    }
    long startBytes = positionBytes - positionBytes % config.chunkBytes();
    return new ChunkId(
        segment.key(), startBytes, Math.min(config.chunkBytes(), segment.logBytes() - startBytes));
  }

  private void readChunk(
      Source source, RemoteSegment segment, ByteBuffer target, long positionBytes, boolean waits)
      throws BucketUnavailableException {
    Chunk chunk = awaitChunk(source, segment, chunkAt(segment, positionBytes), waits);
    if (chunk == null || !readFile(chunk, target.slice(), positionBytes)) {
      RemoteLogStore.uncached(source).read(segment, target, positionBytes, waits);
    }
  }

  /** Returns false if the file was evicted concurrently, or is unreadable. */
  private boolean readFile(Chunk chunk, ByteBuffer target, long positionBytes) {
    try (DiskFile file = disk.open(chunk.path, Disk.OpenMode.READ)) {
      file.read(target, positionBytes - chunk.id.positionBytes());
    } catch (IOException e) {
      LOG.debug("cannot read a cached chunk: path={}", chunk.path, e);
    }
    if (target.hasRemaining()) {
      remove(chunk::equals);
    }
    return !target.hasRemaining();
  }

  /** Returns the downloaded chunk, or null if it could not be stored. */
  private synchronized @Nullable Chunk awaitChunk(
      Source source, RemoteSegment segment, ChunkId id, boolean waits)
      throws BucketUnavailableException {
    long startNanos = System.nanoTime();
    Chunk chunk = find(id);
    if (chunk != null && chunk.state == State.STORED) {
      hits++;
    }
    while (chunk == null) {
      if (activeDownloads < MAX_DOWNLOADS) {
        misses++;
        chunk = startDownload(source, id);
      } else {
        awaitAnyDownload(id, startNanos, waits);
        chunk = find(id);
      }
    }
    readAhead(source, segment, id);
    while (chunk.state == State.DOWNLOADING) {
      awaitAnyDownload(id, startNanos, waits);
    }
    if (chunk.state == State.FAILED) {
      throw chunk.failure instanceof ObjectMissing
          ? new ObjectMissing(id.key(), chunk.failure)
          : new BucketUnavailableException(
              id.key(), "the request to the bucket failed; see the server log", chunk.failure);
    }
    return chunk.state == State.STORED ? chunk : null;
  }

  /** Returns a chunk and marks it as used, or returns null if it must be downloaded. */
  private @Nullable Chunk find(ChunkId id) {
    Chunk chunk = chunks.get(id);
    boolean isRetryDue =
        chunk != null
            && (chunk.state == State.FAILED || chunk.state == State.NOT_STORED)
            && System.nanoTime() - chunk.finishedNanos >= config.retryBackoff().toNanos();
    return isRetryDue ? null : chunk;
  }

  private void awaitAnyDownload(ChunkId id, long startNanos, boolean waits)
      throws BucketUnavailableException {
    long nowNanos = System.nanoTime();
    long remainingNanos =
        config.timeout().toNanos()
            - Math.max(nowNanos - startNanos, nowNanos - unresponsiveSinceNanos);
    if (remainingNanos <= 0) {
      throw new BucketUnavailableException(id.key(), "the bucket is slow or unreachable", null);
    }
    if (!waits) {
      throw new DownloadPending(id.key());
    }
    try {
      TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BucketUnavailableException(id.key(), "the server is stopping", e);
    }
  }

  /**
   * Downloads the next chunks if the previous one was read too. Leaves half of the downloads to
   * readers.
   */
  private void readAhead(Source source, RemoteSegment segment, ChunkId current) {
    if (current.positionBytes() == 0
        || !chunks.containsKey(chunkAt(segment, current.positionBytes() - 1))) {
      return;
    }
    ChunkId next = current;
    for (int i = 0; i < READ_AHEAD_CHUNKS && next.endBytes() < segment.logBytes(); i++) {
      next = chunkAt(segment, next.endBytes());
      if (chunks.get(next) == null && activeDownloads < MAX_DOWNLOADS / 2) {
        var _ = startDownload(source, next);
      }
    }
  }

  private Chunk startDownload(Source source, ChunkId id) {
    long nowNanos = System.nanoTime();
    if (activeDownloads == 0 && nowNanos - outageEndNanos >= 0) {
      unresponsiveSinceNanos = nowNanos;
    }
    Chunk chunk = new Chunk(id, directory.resolve(Long.toString(startedDownloads++)));
    Thread.ofVirtual().name("segment-download").start(() -> download(source, chunk));
    activeDownloads++;
    chunks.put(id, chunk);
    return chunk;
  }

  private void download(Source source, Chunk chunk) {
    ChunkId id = chunk.id;
    State outcome = State.FAILED;
    IOException failure = null;
    try (InputStream in = source.open(id.key(), id.positionBytes(), id.sizeBytes())) {
      outcome = writeFile(in, chunk) ? State.STORED : State.NOT_STORED;
    } catch (UncheckedIOException e) {
      failure = e.getCause();
    } catch (IOException e) {
      failure = e;
    } finally {
      finish(chunk, outcome, failure).forEach(this::deleteFile);
    }
    if (failure != null && shouldWarn()) {
      LOG.warn(
          "cannot download an offloaded segment: key={} reason={}", id.key(), failure.getMessage());
    }
  }

  private synchronized boolean shouldWarn() {
    long nowNanos = System.nanoTime();
    if (nowNanos - nextWarningNanos < 0) {
      return false;
    }
    nextWarningNanos = nowNanos + WARNING_INTERVAL_NANOS;
    return true;
  }

  /**
   * Copies a response to the chunk's file, and returns false if the disk fails.
   *
   * @throws UncheckedIOException if the response fails
   */
  private boolean writeFile(InputStream in, Chunk chunk) {
    try {
      disk.createDirectories(directory);
      updateLimit(disk.space(directory).usableBytes());
      try (DiskFile file = disk.open(chunk.path, Disk.OpenMode.CREATE)) {
        long totalBytes = chunk.id.sizeBytes();
        byte[] buffer = new byte[(int) Math.min(COPY_BYTES, totalBytes)];
        for (long position = 0; position < totalBytes; position += buffer.length) {
          file.write(
              receive(in, buffer, (int) Math.min(buffer.length, totalBytes - position)), position);
        }
      }
      return true;
    } catch (IOException e) {
      if (shouldWarn()) {
        LOG.warn("cannot cache an offloaded segment: path={} reason={}", chunk.path, e.toString());
      }
      return false;
    }
  }

  private static ByteBuffer receive(InputStream in, byte[] buffer, int count) {
    try {
      if (in.readNBytes(buffer, 0, count) < count) {
        throw new EOFException("the response is incomplete");
      }
      return ByteBuffer.wrap(buffer, 0, count);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private synchronized void updateLimit(long usableBytes) {
    long shareBytes =
        Math.max(usableBytes / 4 + sizeBytes / 4, (long) MIN_CHUNKS * config.chunkBytes());
    limitBytes = Math.min(config.capacityBytes(), shareBytes);
  }

  /** Publishes the outcome of a download, and returns the chunks whose files must be deleted. */
  private synchronized List<Chunk> finish(
      Chunk chunk, State outcome, @Nullable IOException failure) {
    long nowNanos = System.nanoTime();
    activeDownloads--;
    chunk.state = outcome;
    chunk.failure = failure;
    chunk.finishedNanos = nowNanos;
    notifyAll();
    // A prompt failure may concern only one object, and waiting for another such one costs little.
    boolean isPrompt = nowNanos - chunk.startedNanos < config.timeout().toNanos() / 10;
    if (outcome == State.FAILED && !isPrompt && !(failure instanceof ObjectMissing)) {
      outageEndNanos = nowNanos + OUTAGE_GAP_NANOS;
    } else {
      outageEndNanos = nowNanos;
      unresponsiveSinceNanos = nowNanos;
    }

    List<Chunk> obsolete = new ArrayList<>();
    if (outcome == State.STORED && chunks.get(chunk.id) == chunk) {
      sizeBytes += chunk.id.sizeBytes();
      downloadedBytes += chunk.id.sizeBytes();
    } else {
      obsolete.add(chunk);
    }
    Iterator<Chunk> oldest = chunks.values().iterator();
    while (oldest.hasNext() && (sizeBytes > limitBytes || chunks.size() > MAX_ENTRIES)) {
      Chunk candidate = oldest.next();
      if (candidate.state != State.DOWNLOADING) {
        oldest.remove();
        onRemoved(candidate, obsolete);
      }
    }
    return obsolete;
  }

  /** Removes chunks. A download in progress deletes its file when it ends. */
  private void remove(Predicate<Chunk> matches) {
    List<Chunk> obsolete = new ArrayList<>();
    synchronized (this) {
      for (Chunk chunk : chunks.values().stream().filter(matches).toList()) {
        chunks.remove(chunk.id);
        onRemoved(chunk, obsolete);
      }
    }
    obsolete.forEach(this::deleteFile);
  }

  private void onRemoved(Chunk chunk, List<Chunk> obsolete) {
    if (chunk.state == State.STORED) {
      sizeBytes -= chunk.id.sizeBytes();
      obsolete.add(chunk);
    }
  }

  private void deleteFile(Chunk chunk) {
    try {
      disk.delete(chunk.path);
    } catch (IOException e) {
      if (shouldWarn()) {
        LOG.warn("cannot delete a cached chunk: path={} reason={}", chunk.path, e.toString());
      }
    }
  }
}
