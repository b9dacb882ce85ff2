package io.ottla.cluster.directory.space;

import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.MeasuredSpace;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A zero-filled file that reserves space on a broker's disk and is deleted when the disk fills up.
 * This lets the broker keep serving reads, offset commits and deletions even if other programs have
 * used all remaining space. The file is recreated once space is available. Not thread-safe.
 */
public final class Ballast {
  private static final Logger LOG = LoggerFactory.getLogger(Ballast.class);
  public static final String NAME = "ballast";

  /**
   * The maximum size: enough for a broker start and the proposals in flight when the disk filled
   * up.
   */
  private static final long MAX_BYTES = 8 << 20;

  /**
   * The ratio of the disk reserve to the ballast size. The same ratio defines the floor, the free
   * space below which the ballast is deleted.
   */
  private static final int RESERVE_DIVISOR = 4;

  /**
   * The number of consecutive checks that must find enough space before the file is first written.
   * The delay keeps startup fast.
   */
  private static final int INITIAL_REQUIRED_CHECKS = 4;

  private static final int CHUNK_BYTES = 1 << 20;

  private final Disk disk;
  private final Path path;
  private int requiredChecks = INITIAL_REQUIRED_CHECKS;
  private int checksWithSpace;
  private boolean allocated;

  /**
   * Creates the ballast of one broker without writing the file.
   *
   * @param brokerDirectory the broker directory, which need not exist
   */
  public Ballast(Disk disk, Path brokerDirectory) {
    this.disk = disk;
    this.path = brokerDirectory.resolve(NAME);
  }

  /** Returns the ballast size in bytes for a disk with the given reserve. Zero means no ballast. */
  public static long bytesFor(long reserveBytes) {
    return Math.min(reserveBytes / RESERVE_DIVISOR, MAX_BYTES);
  }

  /**
   * Creates or deletes the file according to the latest disk space reading.
   *
   * @param mayAllocate false while the broker is not running
   */
  public void update(MeasuredSpace reading, boolean mayAllocate) {
    if (reading.level() == Level.BELOW_FLOOR) {
      checksWithSpace = 0;
      requiredChecks = 1; // a disk that was full may soon be full again
      release();
    } else if (reading.level() != Level.NORMAL || !mayAllocate) {
      checksWithSpace = 0;
    } else if (!allocated && ++checksWithSpace >= requiredChecks) {
      checksWithSpace = 0;
      allocate(bytesFor(reading.reserveBytes()));
    }
  }

  private void release() {
    try {
      if (disk.exists(path)) {
        LOG.warn("disk is full, deleting ballast: path={}", path);
        disk.delete(path);
      }
      allocated = false;
    } catch (IOException e) {
      LOG.debug("failed to delete ballast: path={}", path, e);
    }
  }

  private void allocate(long bytes) {
    try {
      if (bytes > 0 && (!disk.exists(path) || disk.sizeBytes(path) != bytes)) {
        disk.delete(path);
        write(bytes);
      }
      allocated = true;
    } catch (IOException e) {
      LOG.debug("failed to allocate ballast: path={}", path, e);
      release();
    }
  }

  /**
   * Writes the file with an fsync after each chunk. Some file systems allocate space only on
   * writeback, and a single large fsync at the end could delay the fsyncs of client writes.
   */
  private void write(long bytes) throws IOException {
    try (var file = disk.open(path, OpenMode.CREATE)) {
      for (long position = 0; position < bytes; position += CHUNK_BYTES) {
        int chunkBytes = (int) Math.min(CHUNK_BYTES, bytes - position);
        file.write(ByteBuffer.allocate(chunkBytes), position);
        file.force();
      }
    }
  }
}
