package io.ottla.replication;

import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.disk.Disk;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Wraps the system disk so that operations on paths under selected directories block until {@link
 * #resume} is called. I/O on files that are already open is not affected. Thread-safe.
 */
public final class HangingDisk implements AutoCloseable {
  private volatile CountDownLatch resumeLatch = new CountDownLatch(1);
  private volatile List<Path> hangingDirectories = List.of();

  public Disk disk() {
    return HookedDisk.before((_, path) -> {
      CountDownLatch latch = resumeLatch;
      if (hangingDirectories.stream().anyMatch(path::startsWith)) {
        Uninterruptibles.await(latch::await);
      }
    });
  }

  /** Blocks subsequent operations under the given directories, replacing any earlier selection. */
  public void hang(Path... directories) {
    hangingDirectories = List.of(directories);
  }

  /** Unblocks all operations. {@link #hang} may be called again afterwards. */
  public void resume() {
    hangingDirectories = List.of();
    CountDownLatch latch = resumeLatch;
    resumeLatch = new CountDownLatch(1);
    latch.countDown();
  }

  /** Unblocks all current and future operations. */
  @Override
  public void close() {
    resumeLatch.countDown();
  }
}
