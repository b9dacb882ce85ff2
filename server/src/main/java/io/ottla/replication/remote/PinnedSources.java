package io.ottla.replication.remote;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.copy.CopyThrottler;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoints that a broker has pinned while other nodes copy them. Thread-safe.
 *
 * <p>Each checkpoint is held under a lease that expires after {@link #LEASE_DURATION} without a
 * read, so a node that crashes during a copy cannot pin files forever. All copies share one rate
 * limit, which leaves disk bandwidth for the broker's other readers.
 */
final class PinnedSources {
  private static final Logger LOG = LoggerFactory.getLogger(PinnedSources.class);

  /** Maximum number of bytes returned by one read. */
  static final int MAX_CHUNK_BYTES = TransferSource.CHUNK_BYTES;

  /** The file number that denotes the serialized checkpoint itself. */
  static final int CHECKPOINT_FILE_NUMBER = -1;

  private static final Duration LEASE_DURATION = Duration.ofSeconds(60);

  private final Duration leaseDuration;
  private final LongSupplier nanoClock;
  private final Executor expiryExecutor;
  private final CopyThrottler throttler = new CopyThrottler();

  /** Starts at a random value, because peers may still use ids from before a restart. */
  private final AtomicLong lastId =
      new AtomicLong(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE / 2));

  private final Map<Long, PinnedSource> sources = new ConcurrentHashMap<>();

  /** A pinned checkpoint and the files that it references. */
  private static final class PinnedSource {
    final ReplicaSource source;
    final byte[] checkpoint;
    final AtomicBoolean inUse = new AtomicBoolean();
    volatile long lastUsedNanos;

    PinnedSource(ReplicaSource source, long nowNanos) throws IOException {
      this.lastUsedNanos = nowNanos;
      this.source = source;
      this.checkpoint = source.checkpoint().toBytes();
    }
  }

  /** The lease granted to a node that requested a rebuild source. */
  record SourceLease(long id, int checkpointBytes) {
    static final BinaryCodec<SourceLease> CODEC = RecordCodecs.of(SourceLease.class);
  }

  PinnedSources() {
    this(LEASE_DURATION, System::nanoTime);
  }

  PinnedSources(Duration leaseDuration, LongSupplier nanoClock) {
    this.leaseDuration = leaseDuration;
    this.nanoClock = nanoClock;
    this.expiryExecutor =
        CompletableFuture.delayedExecutor(
            leaseDuration.toNanos(), TimeUnit.NANOSECONDS, Thread::startVirtualThread);
  }

  /** Takes ownership of a source until it is released or its lease expires. */
  SourceLease add(ReplicaSource source) throws IOException {
    PinnedSource pinned;
    try {
      pinned = new PinnedSource(source, nanoClock.getAsLong());
    } catch (IOException | RuntimeException e) {
      source.close();
      throw e;
    }
    long id = lastId.incrementAndGet();
    sources.put(id, pinned);
    expiryExecutor.execute(() -> releaseIfExpired(id));
    return new SourceLease(id, pinned.checkpoint.length);
  }

  private void releaseIfExpired(long id) {
    PinnedSource pinned = sources.get(id);
    if (pinned == null) {
      return;
    }
    if (nanoClock.getAsLong() - pinned.lastUsedNanos < leaseDuration.toNanos()
        || pinned.inUse.get()) {
      expiryExecutor.execute(() -> releaseIfExpired(id));
    } else {
      LOG.info("releasing checkpoint after its lease expired: at={}", checkpointPosition(pinned));
      release(id);
    }
  }

  private static Object checkpointPosition(PinnedSource pinned) {
    return pinned.source.checkpoint().termIndex();
  }

  /** Releases a source. Does nothing if the lease id is unknown. */
  void release(long id) {
    PinnedSource pinned = sources.remove(id);
    if (pinned != null) {
      pinned.source.close();
    }
  }

  /**
   * Reads a chunk of the checkpoint or of one of its files, and renews the lease.
   *
   * @param fileNumber the index in the checkpoint's file list, or {@link #CHECKPOINT_FILE_NUMBER}
   * @return the chunk, which has zero length at the end of the file; empty if an earlier read of
   *     the same source is still blocked on the disk
   * @throws NoSuchFileException if the file no longer exists
   * @throws IOException if the source has been released, in which case the caller must open a new
   *     one
   */
  Optional<ByteBuffer> read(long id, int fileNumber, long positionBytes, int maxBytes)
      throws IOException {
    Optional<ByteBuffer> chunk = readUnthrottled(id, fileNumber, positionBytes, maxBytes);
    chunk.ifPresent(bytes -> throttler.acquire(bytes.remaining()));
    return chunk;
  }

  /** Like {@link #read}, but returns the CRC-32 (i32) of the chunk, and is not throttled. */
  Optional<ByteBuffer> checksum(long id, int fileNumber, long positionBytes, int maxBytes)
      throws IOException {
    return readUnthrottled(id, fileNumber, positionBytes, maxBytes)
        .map(chunk -> ByteBuffer.allocate(Integer.BYTES).putInt(0, TransferSource.checksum(chunk)));
  }

  private Optional<ByteBuffer> readUnthrottled(
      long id, int fileNumber, long positionBytes, int maxBytes) throws IOException {
    PinnedSource pinned = sources.get(id);
    if (pinned == null) {
      throw new IOException("the rebuild source was released");
    }
    if (!pinned.inUse.compareAndSet(false, true)) {
      return Optional.empty();
    }
    try {
      pinned.lastUsedNanos = nanoClock.getAsLong();
      ByteBuffer chunk = ByteBuffer.allocate(Math.clamp(maxBytes, 0, MAX_CHUNK_BYTES));
      read(pinned, fileNumber, positionBytes, chunk);
      return Optional.of(chunk.flip());
    } finally {
      pinned.inUse.set(false);
    }
  }

  private void read(PinnedSource pinned, int fileNumber, long positionBytes, ByteBuffer chunk)
      throws IOException {
    if (fileNumber == CHECKPOINT_FILE_NUMBER) {
      int start = Math.clamp(positionBytes, 0, pinned.checkpoint.length);
      chunk.put(
          pinned.checkpoint, start, Math.min(chunk.remaining(), pinned.checkpoint.length - start));
      return;
    }
    Checkpoint checkpoint = pinned.source.checkpoint();
    if (fileNumber < 0 || fileNumber >= checkpoint.files().size()) {
      throw new IOException("the checkpoint has no file number " + fileNumber);
    }
    pinned.source.read(checkpoint.files().get(fileNumber), chunk, positionBytes);
  }
}
