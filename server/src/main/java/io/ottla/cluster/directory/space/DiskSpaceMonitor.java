package io.ottla.cluster.directory.space;

import io.ottla.platform.disk.Descriptors;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The free space on the disks of a cluster's brokers. One thread checks the disks, and any thread
 * may read the latest result. So a disk that hangs delays only the checking thread.
 *
 * <p>After a level got worse, it improves again only when the free space exceeds the bound by an
 * eighth. So the level does not change with every write.
 */
public final class DiskSpaceMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);

  private static final int FEW_DESCRIPTORS = 8;

  private final Disk disk;
  private final DiskReserve reserve;
  private volatile List<Path> directories;
  private volatile List<MeasuredSpace> readings;
  private volatile boolean roomy = true;

  /** The level of free space on a disk. */
  public enum Level {
    /** The disk has enough space for everything. */
    ROOM,
    /** The free space is below the reserve: no large writes are accepted. */
    BELOW_RESERVE,
    /** The free space is below the floor: nothing should be written. */
    BELOW_FLOOR
  }

  /** The latest result for a broker's disk. */
  public record MeasuredSpace(Level level, long usableBytes, long totalBytes, long reserveBytes) {
    private static final MeasuredSpace UNKNOWN =
        new MeasuredSpace(Level.ROOM, Long.MAX_VALUE, Long.MAX_VALUE, 0);

    /** Returns whether the disk was checked at least once, and has a limit. */
    public boolean isKnown() {
      return usableBytes != Long.MAX_VALUE;
    }
  }

  /**
   * Creates a watch that has not checked any disk yet.
   *
   * @param directories the directories of the brokers, in the order of their ids
   */
  public DiskSpaceMonitor(Disk disk, DiskReserve reserve, List<Path> directories) {
    this.disk = disk;
    this.reserve = reserve;
    this.directories = List.copyOf(directories);
    this.readings = directories.stream().map(_ -> MeasuredSpace.UNKNOWN).toList();
  }

  /** Watches these directories from now on, which begin with the former ones. */
  public void extend(List<Path> more) {
    directories = List.copyOf(more);
  }

  /** Checks every disk. Called by one thread at a time. */
  public void look() {
    look(_ -> true);
  }

  /** Does the same for the brokers of these ids. The space of the others is not known. */
  public void look(IntPredicate isHere) {

    MeasuredSpace[] now = new MeasuredSpace[directories.size()];
    boolean allRoomy = true;
    for (int i = 0; i < now.length; i++) {
      now[i] = isHere.test(i + 1) ? look(directories.get(i), of(i + 1)) : MeasuredSpace.UNKNOWN;
      allRoomy &= now[i].level() == Level.ROOM;
    }
    readings = List.of(now);
    roomy = allRoomy;
  }

  private MeasuredSpace look(Path directory, MeasuredSpace before) {
    DiskSpace space;
    try {
      space = disk.space(directory);
    } catch (IOException e) {
      LOG.debug("room not known: directory={}", directory, e);
      return before; // the directory is missing, or the disk has a problem other than its space
    }
    long reserveBytes = reserve.reserveBytes(space);
    long floorBytes = reserve.floorBytes(space);
    Level level;
    if (isBelow(space, floorBytes, before.level() == Level.BELOW_FLOOR)) {
      level = Level.BELOW_FLOOR;
    } else if (isBelow(space, reserveBytes, before.level() != Level.ROOM)) {
      level = Level.BELOW_RESERVE;
    } else {
      level = Level.ROOM;
    }
    if (level != before.level()) {
      say(directory, space, reserveBytes, level);
    }
    return new MeasuredSpace(level, space.usableBytes(), space.totalBytes(), reserveBytes);
  }

  private static boolean isBelow(DiskSpace space, long boundBytes, boolean wasBelow) {
    return space.usableBytes() < (wasBelow ? boundBytes + boundBytes / 8 : boundBytes);
  }

  private static void say(Path directory, DiskSpace space, long reserveBytes, Level level) {
    String message =
        switch (level) {
          case ROOM -> "disk has room again: directory={} usableBytes={} reserveBytes={}";
          case BELOW_RESERVE -> "disk is nearly full: directory={} usableBytes={} reserveBytes={}";
          case BELOW_FLOOR -> "disk is full: directory={} usableBytes={} reserveBytes={}";
        };
    if (level == Level.ROOM) {
      LOG.info(message, directory, space.usableBytes(), reserveBytes);
    } else {
      LOG.warn(message, directory, space.usableBytes(), reserveBytes);
    }
  }

  /**
   * Returns the resource that a broker lacks at this moment: space if its disk is below its floor,
   * or file descriptors of the process.
   */
  public Optional<Shortage> shortOf(Path directory) {
    if (isFull(directory)) {
      return Optional.of(Shortage.SPACE);
    }
    return Descriptors.free() < FEW_DESCRIPTORS
        ? Optional.of(Shortage.DESCRIPTORS)
        : Optional.empty();
  }

  private boolean isFull(Path directory) {
    try {
      DiskSpace now = disk.space(directory);
      return now.usableBytes() < reserve.floorBytes(now);
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether no disk is below its reserve. */
  public boolean isRoomy() {
    return roomy;
  }

  /** Returns the latest result for the disk of this broker; ids begin at 1. */
  public MeasuredSpace of(int brokerId) {
    List<MeasuredSpace> now = readings;
    return brokerId <= now.size() ? now.get(brokerId - 1) : MeasuredSpace.UNKNOWN;
  }
}
