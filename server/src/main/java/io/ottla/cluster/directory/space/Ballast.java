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
 * A file of zeros that reserves space on a broker's disk and is deleted when the disk is full. The
 * broker can then still run although other programs took the last byte, so reads, commits and
 * deletions continue. The file holds no data; it is written again when there is space. Used by one
 * thread.
 */
public final class Ballast {
  private static final Logger LOG = LoggerFactory.getLogger(Ballast.class);
  public static final String NAME = "ballast";

  /**
   * The largest size: enough for a start and for the rounds in flight when the disk became full.
   */
  private static final long MOST_BYTES = 8 << 20;

  /**
   * The divisor that gives the ballast's size from the reserve. It is the same as for the floor,
   * below which the ballast is deleted.
   */
  private static final int RESERVE_DIVISOR = 4;

  /**
   * The number of consecutive looks with space before the file is first written, to keep a start
   * quick.
   */
  private static final int LOOKS_BEFORE = 4;

  private static final int PIECE_BYTES = 1 << 20;

  private final Disk disk;
  private final Path path;
  private int looksBefore = LOOKS_BEFORE;
  private int roomyLooks;
  private boolean held;

  /**
   * Creates the ballast of one broker; writes nothing yet.
   *
   * @param broker the broker's directory, which may be missing
   */
  public Ballast(Disk disk, Path broker) {
    this.disk = disk;
    this.path = broker.resolve(NAME);
  }

  /** Returns the size of the ballast for a disk with this reserve, in bytes; 0 if there is none. */
  public static long bytesFor(long reserveBytes) {
    return Math.min(reserveBytes / RESERVE_DIVISOR, MOST_BYTES);
  }

  /**
   * Writes or deletes the file, as the latest reading of the disk requires.
   *
   * @param mayHold false while the broker does not run
   */
  public void tend(MeasuredSpace reading, boolean mayHold) {
    if (reading.level() == Level.BELOW_FLOOR) {
      roomyLooks = 0;
      looksBefore = 1; // a disk that was full may soon be full again
      release();
    } else if (reading.level() != Level.ROOM || !mayHold) {
      roomyLooks = 0;
    } else if (!held && ++roomyLooks >= looksBefore) {
      roomyLooks = 0;
      hold(bytesFor(reading.reserveBytes()));
    }
  }

  private void release() {
    try {
      if (disk.exists(path)) {
        LOG.warn("disk is full, its ballast is let go: path={}", path);
        disk.delete(path);
      }
      held = false;
    } catch (IOException e) {
      LOG.debug("ballast cannot be let go: path={}", path, e);
    }
  }

  private void hold(long bytes) {
    try {
      if (bytes > 0 && (!disk.exists(path) || disk.sizeBytes(path) != bytes)) {
        disk.delete(path);
        write(bytes);
      }
      held = true;
    } catch (IOException e) {
      LOG.debug("no ballast: path={}", path, e);
      release();
    }
  }

  /**
   * Writes the file and forces each piece separately. Some file systems allocate space only when
   * they write. With one force at the end, the writing could come later and delay the forces of
   * clients.
   */
  private void write(long bytes) throws IOException {
    try (var file = disk.open(path, OpenMode.CREATE)) {
      for (long position = 0; position < bytes; position += PIECE_BYTES) {
        int piece = (int) Math.min(PIECE_BYTES, bytes - position);
        file.write(ByteBuffer.allocate(piece), position);
        file.force();
      }
    }
  }
}
