package io.ottla.cluster.directory.space;

import io.ottla.platform.disk.ByteSizes;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The amount of space to keep free on each disk. Immutable.
 *
 * <p>Produce requests are rejected when free space drops below the reserve. The reserve is left for
 * small writes, such as offset commits, and for writes that free space: deletions, retention,
 * compaction, and the checkpoints that allow journals to be purged. These need 512 KiB of
 * preallocated journal and two checkpoints per group replica.
 *
 * @param configuredBytes the configured reserve, or empty to derive it from the disk size
 */
public record DiskReserve(OptionalLong configuredBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);
  private static final long GIB = 1L << 30;
  private static final int DEFAULT_PERCENT = 2;
  private static final int MAX_PERCENT = 10;
  private static final long MAX_BYTES = 16 * GIB;
  private static final long MAX_FLOOR_BYTES = GIB / 4;

  public DiskReserve {
    if (configuredBytes.isPresent() && configuredBytes.getAsLong() < 0) {
      throw new IllegalArgumentException("the disk reserve must not be negative");
    }
  }

  /** Returns the default reserve, which is derived from the disk size. */
  public static DiskReserve automatic() {
    return new DiskReserve(OptionalLong.empty());
  }

  /**
   * Returns the reserve for a disk. Unless configured, it is 2% of the disk size, clamped to
   * between 1 GiB and 16 GiB, and then capped at 10% of the disk size.
   */
  public long reserveBytes(DiskSpace space) {
    if (configuredBytes.isPresent()) {
      return configuredBytes.getAsLong();
    }
    long defaultBytes = Math.clamp(space.totalBytes() / 100 * DEFAULT_PERCENT, GIB, MAX_BYTES);
    return Math.min(defaultBytes, space.totalBytes() / 100 * MAX_PERCENT);
  }

  /** Throws {@code DISK_FULL} if any data directory has less free space than its reserve. */
  public void checkFreeSpace(Disk disk, List<Path> directories) {
    for (Path directory : directories) {
      try {
        DiskSpace space = disk.space(directory);
        long reserveBytes = reserveBytes(space);
        if (space.usableBytes() < reserveBytes) {
          throw ServiceError.diskFull(
                  "data directory %s is full: %s is free, and the reserve is %s"
                      .formatted(
                          directory,
                          ByteSizes.format(space.usableBytes()),
                          ByteSizes.format(reserveBytes)))
              .exception();
        }
      } catch (IOException e) {
        LOG.warn("failed to read free disk space: directory={}", directory, e);
      }
    }
  }

  /**
   * Returns the floor: the free space below which a broker stops using the disk, provided that its
   * groups have a majority without it.
   */
  long floorBytes(DiskSpace space) {
    return Math.min(reserveBytes(space) / 4, MAX_FLOOR_BYTES);
  }
}
