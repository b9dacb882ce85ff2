package io.ottla.cluster.directory.space;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The space that is kept free on each disk. Immutable.
 *
 * <p>Below the reserve, no events are accepted from producers. The rest is for small writes
 * (commits) and for writes that free space: deletions, retention, compaction, and checkpoints,
 * which let journals be purged. These need half a MiB of preallocated journal and two checkpoints
 * per replica of a group.
 *
 * @param wantedBytes the reserve, if it is set; otherwise it depends on the disk's size
 */
public record DiskReserve(OptionalLong wantedBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);
  private static final long GIB = 1L << 30;
  private static final int USUAL_PERCENT = 2;
  private static final int MOST_PERCENT = 10;
  private static final long MOST_BYTES = 16 * GIB;
  private static final long MOST_FLOOR_BYTES = GIB / 4;

  public DiskReserve {
    if (wantedBytes.isPresent() && wantedBytes.getAsLong() < 0) {
      throw new IllegalArgumentException("a reserve is at least 0 bytes");
    }
  }

  /** Returns a reserve that depends on the disk's size. */
  public static DiskReserve usual() {
    return new DiskReserve(OptionalLong.empty());
  }

  /**
   * Returns the reserve of a disk: the set value, or 2 % of the disk, but at least 1 GiB and at
   * most 16 GiB. Without a set value it is never more than a tenth of the disk.
   */
  public long reserveBytes(DiskSpace space) {
    if (wantedBytes.isPresent()) {
      return wantedBytes.getAsLong();
    }
    long usualBytes = Math.clamp(space.totalBytes() / 100 * USUAL_PERCENT, GIB, MOST_BYTES);
    return Math.min(usualBytes, space.totalBytes() / 100 * MOST_PERCENT);
  }

  /** Returns a refusal if a data directory has less free space than its reserve. */
  public Optional<ServiceError> refusal(Disk disk, List<Path> directories) {
    for (Path directory : directories) {
      try {
        DiskSpace space = disk.space(directory);
        long reserveBytes = reserveBytes(space);
        if (space.usableBytes() < reserveBytes) {
          return Optional.of(
              ServiceError.diskFull(
                  "data directory %s is full: %d bytes are free, %d are kept in reserve"
                      .formatted(directory, space.usableBytes(), reserveBytes)));
        }
      } catch (IOException e) {
        LOG.warn("room of a data directory not known: directory={}", directory, e);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the free space below which a broker stops using the disk, if its groups have a majority
   * without it.
   */
  long floorBytes(DiskSpace space) {
    return Math.min(reserveBytes(space) / 4, MOST_FLOOR_BYTES);
  }
}
