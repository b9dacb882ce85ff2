package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.ResourceExhaustion;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the open segment files of a broker. Evicted files are closed, and reopened on
 * demand. Thread-safe.
 *
 * <p>A file in use is never closed, so the limit may be exceeded temporarily. The monitor guards
 * {@link #openHandles} and the state of every {@link Handle}. No I/O is done while it is held.
 *
 * <p>The limit is the broker's budget of file descriptors, and at most 1,000.
 */
public final class OpenFileCache {
  /**
   * How long to wait for a free file descriptor. A timeout on an apply thread fails the broker,
   * which restarts once descriptors are available.
   */
  private static final long OPEN_TIMEOUT_NANOS = Duration.ofSeconds(3).toNanos();

  private static final long RETRY_BACKOFF_NANOS = Duration.ofMillis(20).toNanos();

  private final int maxOpen;
  private final RemoteLogStore remoteStore;

  /** The handles whose file is open, least recently used first. */
  final LinkedHashSet<Handle> openHandles = new LinkedHashSet<>();

  /** Creates a cache for logs whose offloaded segments are not read. */
  public OpenFileCache(int maxOpen) {
    this(maxOpen, RemoteLogStore.NONE);
  }

  /** Creates a cache for logs that read their offloaded segments from the given store. */
  public OpenFileCache(int maxOpen, RemoteLogStore remoteStore) {
    if (maxOpen < 1) {
      throw new IllegalArgumentException("maxOpen=" + maxOpen);
    }
    this.maxOpen = maxOpen;
    this.remoteStore = remoteStore;
  }

  RemoteLogStore remoteStore() {
    return remoteStore;
  }

  /**
   * Opens a file that the caller closes. If the process is out of file descriptors, evicts unused
   * files and retries until the timeout, since other descriptors may be released in the meantime.
   */
  DiskFile open(Disk disk, Path path, Disk.OpenMode mode) throws IOException {
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        return disk.open(path, mode);
      } catch (IOException e) {
        if (ResourceExhaustion.of(e).orElse(null) != ResourceExhaustion.DESCRIPTORS
            || System.nanoTime() - startedNanos > OPEN_TIMEOUT_NANOS) {
          throw e;
        }
      }
      List<DiskFile> unused;
      synchronized (this) {
        unused = evict(openHandles.size() / 2);
      }
      closeAll(unused);
      LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
    }
  }

  /** Returns a handle for an existing file, which is opened on first use. */
  public Handle newHandle(Disk disk, Path path) {
    return new Handle(disk, () -> path);
  }

  /** Like {@link #newHandle(Disk, Path)}, but does not keep the path on the heap. */
  Handle newHandle(Disk disk, Supplier<Path> path) {
    return new Handle(disk, path);
  }

  private static void closeAll(List<DiskFile> files) throws IOException {
    for (DiskFile file : files) {
      file.close();
    }
  }

  /**
   * Evicts unused files until at most {@code targetCount} remain open, and returns them to be
   * closed. The caller must hold the monitor.
   */
  private List<DiskFile> evict(int targetCount) {
    if (openHandles.size() <= targetCount) {
      return List.of();
    }
    List<DiskFile> evicted = new ArrayList<>();
    Iterator<Handle> iterator = openHandles.iterator();
    while (iterator.hasNext() && openHandles.size() > targetCount) {
      Handle handle = iterator.next();
      if (handle.refCount == 0) {
        iterator.remove();
        evicted.add(handle.file);
        handle.file = null;
      }
    }
    return evicted;
  }

  /** A reference-counted handle to a file that is opened on demand. Thread-safe. */
  public final class Handle implements AutoCloseable {
    private final Disk disk;
    private final Supplier<Path> path;
    private @Nullable DiskFile file;
    private int refCount;
    private boolean closed;

    private Handle(Disk disk, Supplier<Path> path) {
      this.disk = disk;
      this.path = path;
    }

    public Path path() {
      return path.get();
    }

    /** Throws {@link ClosedChannelException} if this handle is closed. */
    void ensureNotClosed() throws IOException {
      synchronized (OpenFileCache.this) {
        if (closed) {
          throw closedException();
        }
      }
    }

    /**
     * Returns the file, opening it if necessary. It stays open until the matching call to {@link
     * #release}.
     *
     * @throws ClosedChannelException if this handle is closed
     */
    public DiskFile acquire() throws IOException {
      DiskFile acquired = acquireIfOpen();
      if (acquired != null) {
        return acquired;
      }
      DiskFile opened = open(disk, path(), Disk.OpenMode.READ_WRITE);
      List<DiskFile> toClose = new ArrayList<>();
      synchronized (OpenFileCache.this) {
        if (closed || file != null) {
          toClose.add(opened);
        } else {
          file = opened;
        }
        if (!closed) {
          refCount++;
          openHandles.add(this);
          acquired = file;
          toClose.addAll(evict(maxOpen));
        }
      }
      closeAll(toClose);
      if (acquired == null) {
        throw closedException();
      }
      return acquired;
    }

    public void release() throws IOException {
      DiskFile toClose = null;
      synchronized (OpenFileCache.this) {
        refCount--;
        if (closed && refCount == 0) {
          toClose = detach();
        }
      }
      if (toClose != null) {
        toClose.close();
      }
    }

    /**
     * Closes the file once its last reference is released. Subsequent calls to {@link #acquire}
     * fail.
     */
    @Override
    public void close() throws IOException {
      DiskFile toClose = null;
      synchronized (OpenFileCache.this) {
        closed = true;
        if (refCount == 0) {
          toClose = detach();
        }
      }
      if (toClose != null) {
        toClose.close();
      }
    }

    private @Nullable DiskFile acquireIfOpen() throws IOException {
      synchronized (OpenFileCache.this) {
        if (closed) {
          throw closedException();
        }
        if (file != null) {
          refCount++;
          openHandles.remove(this);
          openHandles.add(this);
        }
        return file;
      }
    }

    private @Nullable DiskFile detach() {
      DiskFile detached = file;
      file = null;
      openHandles.remove(this);
      return detached;
    }

    private IOException closedException() {
      ClosedChannelException failure = new ClosedChannelException();
      failure.initCause(new IOException("file handle is closed: file=" + path()));
      return failure;
    }
  }
}
