package io.ottla.cluster.directory.space;

import io.ottla.platform.disk.Descriptors;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the free space on the disks of a cluster's brokers. One thread polls the disks and any
 * thread may read the latest result, so a hung disk blocks only the polling thread.
 *
 * <p>Levels have hysteresis to avoid flapping: a level recovers only when free space exceeds its
 * threshold by one eighth.
 */
public final class DiskSpaceMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);

  private static final int MIN_FREE_DESCRIPTORS = 8;

  private final Disk disk;
  private final DiskReserve reserve;
  private final InstantSource clock;
  private volatile List<Path> directories;
  private volatile List<MeasuredSpace> readings;
  private volatile Optional<Instant> belowReserveSince = Optional.empty();

  /** The level of free space on a disk. */
  public enum Level {
    /** There is enough free space for all writes. */
    NORMAL,
    /** The free space is below the reserve: no large writes are accepted. */
    BELOW_RESERVE,
    /** The free space is below the floor: nothing should be written. */
    BELOW_FLOOR
  }

  /** A free space reading of a broker's disk. */
  public record MeasuredSpace(Level level, long usableBytes, long totalBytes, long reserveBytes) {
    private static final MeasuredSpace UNKNOWN =
        new MeasuredSpace(Level.NORMAL, Long.MAX_VALUE, Long.MAX_VALUE, 0);

    /** Returns whether the disk has been measured and has a finite capacity. */
    public boolean isKnown() {
      return usableBytes != Long.MAX_VALUE;
    }

    /**
     * Returns how many bytes tiered storage should free: none until the disk is 80% full, and then
     * enough to reach 70%. A large reserve lowers both marks.
     */
    public long excessBytes() {
      long minFreeBytes = Math.max(totalBytes / 5, reserveBytes + totalBytes / 10);
      return usableBytes < minFreeBytes ? minFreeBytes + minFreeBytes / 2 - usableBytes : 0;
    }
  }

  /**
   * Creates a monitor. Readings are unknown until the first poll.
   *
   * @param directories the broker directories, ordered by broker id
   */
  public DiskSpaceMonitor(
      Disk disk, DiskReserve reserve, List<Path> directories, InstantSource clock) {
    this.disk = disk;
    this.clock = clock;
    this.reserve = reserve;
    this.directories = List.copyOf(directories);
    this.readings = directories.stream().map(_ -> MeasuredSpace.UNKNOWN).toList();
  }

  /**
   * Adds brokers to the monitor.
   *
   * @param newDirectories the existing broker directories, followed by the new ones
   */
  public void extend(List<Path> newDirectories) {
    directories = List.copyOf(newDirectories);
  }

  /** Measures the disks of all brokers. Must not be called concurrently. */
  public void poll() {
    poll(_ -> true);
  }

  /** Measures the disks of the brokers whose ids match, and marks the other readings as unknown. */
  public void poll(IntPredicate isLocal) {

    MeasuredSpace[] newReadings = new MeasuredSpace[directories.size()];
    boolean allNormal = true;
    for (int i = 0; i < newReadings.length; i++) {
      newReadings[i] =
          isLocal.test(i + 1) ? measure(directories.get(i), reading(i + 1)) : MeasuredSpace.UNKNOWN;
      allNormal &= newReadings[i].level() == Level.NORMAL;
    }
    readings = List.of(newReadings);
    belowReserveSince =
        allNormal ? Optional.empty() : belowReserveSince.or(() -> Optional.of(clock.instant()));
  }

  private MeasuredSpace measure(Path directory, MeasuredSpace previous) {
    DiskSpace space;
    try {
      space = disk.space(directory);
    } catch (IOException e) {
      LOG.debug("failed to read free disk space: directory={}", directory, e);
      return previous; // The directory is missing, or the error is unrelated to free space.
    }
    long reserveBytes = reserve.reserveBytes(space);
    long floorBytes = reserve.floorBytes(space);
    Level level;
    if (isBelow(space, floorBytes, previous.level() == Level.BELOW_FLOOR)) {
      level = Level.BELOW_FLOOR;
    } else if (isBelow(space, reserveBytes, previous.level() != Level.NORMAL)) {
      level = Level.BELOW_RESERVE;
    } else {
      level = Level.NORMAL;
    }
    if (level != previous.level()) {
      logLevelChange(directory, space, reserveBytes, level);
    }
    return new MeasuredSpace(level, space.usableBytes(), space.totalBytes(), reserveBytes);
  }

  private static boolean isBelow(DiskSpace space, long thresholdBytes, boolean wasBelow) {
    return space.usableBytes() < (wasBelow ? thresholdBytes + thresholdBytes / 8 : thresholdBytes);
  }

  private static void logLevelChange(
      Path directory, DiskSpace space, long reserveBytes, Level level) {
    String message =
        switch (level) {
          case NORMAL -> "disk has free space again: directory={} usableBytes={} reserveBytes={}";
          case BELOW_RESERVE -> "disk is nearly full: directory={} usableBytes={} reserveBytes={}";
          case BELOW_FLOOR -> "disk is full: directory={} usableBytes={} reserveBytes={}";
        };
    if (level == Level.NORMAL) {
      LOG.info(message, directory, space.usableBytes(), reserveBytes);
    } else {
      LOG.warn(message, directory, space.usableBytes(), reserveBytes);
    }
  }

  /**
   * Checks whether a broker's disk is below its floor or the process is running out of file
   * descriptors. Queries the disk directly, so it may block.
   *
   * @return the exhausted resource, or empty if there is none
   */
  public Optional<Shortage> detectShortage(Path directory) {
    if (isFull(directory)) {
      return Optional.of(Shortage.SPACE);
    }
    return Descriptors.free() < MIN_FREE_DESCRIPTORS
        ? Optional.of(Shortage.DESCRIPTORS)
        : Optional.empty();
  }

  private boolean isFull(Path directory) {
    try {
      DiskSpace space = disk.space(directory);
      return space.usableBytes() < reserve.floorBytes(space);
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the ids of the local brokers whose disks have {@link MeasuredSpace#excessBytes}. */
  public List<Integer> brokersWithExcess() {
    return IntStream.rangeClosed(1, readings.size())
        .filter(id -> reading(id).excessBytes() > 0)
        .boxed()
        .toList();
  }

  /** Returns whether no disk is below its reserve. */
  public boolean hasFreeSpace() {
    return belowReserveSince.isEmpty();
  }

  /** Returns since when every poll has found a disk below its reserve, or empty if none is. */
  public Optional<Instant> belowReserveSince() {
    return belowReserveSince;
  }

  /** Returns whether the broker's disk was below its reserve at the latest poll. */
  public boolean isBelowReserve(int brokerId) {
    return reading(brokerId).level() != Level.NORMAL;
  }

  /** Returns the latest reading for the broker's disk. Broker ids start at 1. */
  public MeasuredSpace reading(int brokerId) {
    List<MeasuredSpace> snapshot = readings;
    return brokerId <= snapshot.size() ? snapshot.get(brokerId - 1) : MeasuredSpace.UNKNOWN;
  }
}
