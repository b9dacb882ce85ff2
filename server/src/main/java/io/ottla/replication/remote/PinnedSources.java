package io.ottla.replication.remote;

import io.ottla.replication.api.Checkpoint;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoints of one broker that other machines copy. Thread-safe.
 *
 * <p>Each is kept by a lease. If nobody reads from it for {@link #LEASE}, it is released, so a
 * machine that died while it copied keeps no files for ever. All copies together have a limited
 * pace, so that the broker's own readers keep their share of the disk.
 */
final class PinnedSources {
  private static final Logger LOG = LoggerFactory.getLogger(PinnedSources.class);

  /** The most bytes of one read. */
  static final int PIECE_BYTES = 1024 * 1024;

  /** The file number that stands for the checkpoint itself. */
  static final int CHECKPOINT = -1;

  private static final Duration LEASE = Duration.ofSeconds(60);
  private static final long BYTES_PER_SECOND = 64 * 1024 * 1024;

  private final Duration lease;
  private final LongSupplier nanos;
  private final Executor later;
  private final CopyPace pace = new CopyPace(BYTES_PER_SECOND);
  private final AtomicLong lastId = new AtomicLong();
  private final Map<Long, Pinned> pinned = new ConcurrentHashMap<>();

  /** A checkpoint and the files that it names. */
  private static final class Pinned {
    final ReplicaSource source;
    final byte[] checkpoint;
    final AtomicBoolean inUse = new AtomicBoolean();
    volatile long usedNanos;

    Pinned(ReplicaSource source, long nowNanos) throws IOException {
      this.usedNanos = nowNanos;
      this.source = source;
      this.checkpoint = source.checkpoint().toBytes();
    }
  }

  /** The reply to a request for a source. */
  record SourceLease(long id, int checkpointBytes) {}

  PinnedSources() {
    this(LEASE, System::nanoTime);
  }

  PinnedSources(Duration lease, LongSupplier nanos) {
    this.lease = lease;
    this.nanos = nanos;
    this.later =
        CompletableFuture.delayedExecutor(
            lease.toNanos(), TimeUnit.NANOSECONDS, Thread::startVirtualThread);
  }

  /** Takes over a source until it is released or forgotten. */
  SourceLease add(ReplicaSource source) throws IOException {
    Pinned added;
    try {
      added = new Pinned(source, nanos.getAsLong());
    } catch (IOException | RuntimeException e) {
      source.close();
      throw e;
    }
    long id = lastId.incrementAndGet();
    pinned.put(id, added);
    later.execute(() -> releaseIfForgotten(id));
    return new SourceLease(id, added.checkpoint.length);
  }

  private void releaseIfForgotten(long id) {
    Pinned found = pinned.get(id);
    if (found == null) {
      return;
    }
    if (nanos.getAsLong() - found.usedNanos < lease.toNanos() || found.inUse.get()) {
      later.execute(() -> releaseIfForgotten(id));
    } else {
      LOG.info("nobody copies a checkpoint any more, released: at={}", place(found));
      release(id);
    }
  }

  private static Object place(Pinned found) {
    return found.source.checkpoint().place();
  }

  /** Releases a source. Does nothing if there is none. */
  void release(long id) {
    Pinned found = pinned.remove(id);
    if (found != null) {
      found.source.close();
    }
  }

  /**
   * Reads a piece of a file that the checkpoint names, or of the checkpoint itself.
   *
   * @param number the file's place in the checkpoint's list, or {@link #CHECKPOINT}
   * @return the bytes that were read, none at the file's end; empty while an earlier read of the
   *     same source waits for the disk
   * @throws NoSuchFileException if the file is gone
   * @throws IOException if there is no such source any more; another one must be taken then
   */
  Optional<ByteBuffer> read(long id, int number, long positionBytes, int mostBytes)
      throws IOException {
    Pinned found = pinned.get(id);
    if (found == null) {
      throw new IOException("the source was released");
    }
    if (!found.inUse.compareAndSet(false, true)) {
      return Optional.empty();
    }
    try {
      found.usedNanos = nanos.getAsLong();
      ByteBuffer piece = ByteBuffer.allocate(Math.clamp(mostBytes, 0, PIECE_BYTES));
      read(found, number, positionBytes, piece);
      return Optional.of(piece.flip());
    } finally {
      found.inUse.set(false);
    }
  }

  private void read(Pinned from, int number, long positionBytes, ByteBuffer piece)
      throws IOException {
    if (number == CHECKPOINT) {
      int start = Math.clamp(positionBytes, 0, from.checkpoint.length);
      piece.put(
          from.checkpoint, start, Math.min(piece.remaining(), from.checkpoint.length - start));
      return;
    }
    Checkpoint checkpoint = from.source.checkpoint();
    if (number < 0 || number >= checkpoint.files().size()) {
      throw new IOException("the checkpoint names no file " + number);
    }
    pace.await(piece.remaining());
    from.source.read(checkpoint.files().get(number), piece, positionBytes);
  }

  /** The number of sources that are kept now. */
  int count() {
    return pinned.size();
  }

  /** A limit of bytes per second that several threads share. Thread-safe. */
  private static final class CopyPace {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long bytesPerSecond;

    /** The time at which everything that was let through so far is paid for. */
    private final AtomicLong freeAtNanos = new AtomicLong(System.nanoTime());

    CopyPace(long bytesPerSecond) {
      this.bytesPerSecond = bytesPerSecond;
    }

    /** Waits until earlier bytes are paid for, and then lets these through. */
    void await(int bytes) {
      long costNanos = bytes * SECOND_NANOS / bytesPerSecond;
      long now = System.nanoTime();
      long startNanos = freeAtNanos.getAndUpdate(free -> (free - now < 0 ? now : free) + costNanos);
      for (long left = startNanos - now; left > 0; left = startNanos - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
    }
  }
}
