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
import org.jspecify.annotations.Nullable;

/**
 * The open files of all logs of a broker, up to a maximum. The least recently used files are
 * closed, and opened again when they are needed. Thread-safe.
 *
 * <p>A file in use is never closed, so for moments more files may be open. The lock guards {@link
 * #byUse} and the state of every {@link FileSlot}. No file is opened, read or closed under the
 * lock.
 */
public final class OpenFiles {
  /**
   * The time to wait for a free descriptor. After it an apply thread's broker fails; the broker
   * restarts when there are descriptors.
   */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(3).toNanos();

  private static final long PAUSE_NANOS = Duration.ofMillis(20).toNanos();

  private final int maxOpen;

  /** The slots whose file is open, the least recently used first. */
  private final LinkedHashSet<FileSlot> byUse = new LinkedHashSet<>();

  public OpenFiles(int maxOpen) {
    if (maxOpen < 1) {
      throw new IllegalArgumentException("maxOpen=" + maxOpen);
    }
    this.maxOpen = maxOpen;
  }

  /** The number of files that are open now. */
  public synchronized int count() {
    return byUse.size();
  }

  /**
   * Opens a file. If no descriptor is left, closes unused files and waits, since other files are
   * closed sooner or later.
   */
  private DiskFile open(Disk disk, Path path) throws IOException {
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        return disk.open(path, Disk.OpenMode.READ_WRITE);
      } catch (IOException e) {
        if (ResourceExhaustion.of(e).orElse(null) != ResourceExhaustion.DESCRIPTORS
            || System.nanoTime() - startedNanos > PATIENCE_NANOS) {
          throw e;
        }
      }
      List<DiskFile> unused;
      synchronized (this) {
        unused = evict(byUse.size() / 2);
      }
      closeAll(unused);
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  /** Returns a slot for one existing file, which is not opened yet. */
  FileSlot slot(Disk disk, Path path) {
    return new FileSlot(disk, path);
  }

  private static void closeAll(List<DiskFile> files) throws IOException {
    for (DiskFile file : files) {
      file.close();
    }
  }

  /**
   * Takes unused files out of their slots until at most {@code most} are open, and returns them.
   * The caller holds the lock.
   */
  private List<DiskFile> evict(int most) {
    if (byUse.size() <= most) {
      return List.of();
    }
    List<DiskFile> evicted = new ArrayList<>();
    Iterator<FileSlot> oldest = byUse.iterator();
    while (oldest.hasNext() && byUse.size() > most) {
      FileSlot slot = oldest.next();
      if (slot.users == 0) {
        oldest.remove();
        evicted.add(slot.file);
        slot.file = null;
      }
    }
    return evicted;
  }

  /** One file, open or not. Thread-safe. */
  final class FileSlot implements AutoCloseable {
    private final Disk disk;
    private final Path path;
    private @Nullable DiskFile file;
    private int users;
    private boolean closed;

    private FileSlot(Disk disk, Path path) {
      this.disk = disk;
      this.path = path;
    }

    Path path() {
      return path;
    }

    /**
     * Returns the open file, which stays open until {@link #release}. Each call needs one release.
     *
     * @throws ClosedChannelException after {@link #close}
     */
    DiskFile acquire() throws IOException {
      DiskFile held = acquireOpen();
      if (held != null) {
        return held;
      }
      DiskFile opened = open(disk, path);
      List<DiskFile> surplus = new ArrayList<>();
      synchronized (OpenFiles.this) {
        if (closed || file != null) {
          surplus.add(opened);
        } else {
          file = opened;
        }
        if (!closed) {
          users++;
          byUse.add(this);
          held = file;
          surplus.addAll(evict(maxOpen));
        }
      }
      closeAll(surplus);
      if (held == null) {
        throw closedFailure();
      }
      return held;
    }

    void release() throws IOException {
      DiskFile last = null;
      synchronized (OpenFiles.this) {
        users--;
        if (closed && users == 0) {
          last = take();
        }
      }
      if (last != null) {
        last.close();
      }
    }

    /** Closes the file when its last user has released it; later calls of {@link #acquire} fail. */
    @Override
    public void close() throws IOException {
      DiskFile last = null;
      synchronized (OpenFiles.this) {
        closed = true;
        if (users == 0) {
          last = take();
        }
      }
      if (last != null) {
        last.close();
      }
    }

    private @Nullable DiskFile acquireOpen() throws IOException {
      synchronized (OpenFiles.this) {
        if (closed) {
          throw closedFailure();
        }
        if (file != null) {
          users++;
          byUse.remove(this);
          byUse.add(this);
        }
        return file;
      }
    }

    private @Nullable DiskFile take() {
      DiskFile taken = file;
      file = null;
      byUse.remove(this);
      return taken;
    }

    private IOException closedFailure() {
      ClosedChannelException failure = new ClosedChannelException();
      failure.initCause(new IOException("closed: file=" + path));
      return failure;
    }
  }
}
