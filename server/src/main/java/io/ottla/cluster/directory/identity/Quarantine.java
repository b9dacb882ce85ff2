package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.GuardedClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Quarantines invalid broker directories, and parts of valid ones, by renaming instead of deleting
 * them. Thread-safe.
 *
 * <pre>{@code
 * broker-2.quarantined-0007-20261126T214501Z-older-copy    sequence number, UTC time, reason
 * }</pre>
 *
 * <p>A quarantined directory is a sibling of the broker directory. Its sequence number is higher
 * than all existing ones, and defines the order. The time comes from the cluster's guarded clock.
 *
 * <h2>Retention</h2>
 *
 * The newest {@value #MIN_RETAINED} directories of each broker are never deleted automatically. The
 * others are deleted oldest first after seven days, or earlier if the broker's quarantined
 * directories use more than a quarter of the disk. Nothing is deleted unless the broker's current
 * directory is intact.
 */
final class Quarantine {
  private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);

  static final int MIN_RETAINED = 3;
  private static final long RETENTION_MS = Duration.ofDays(7).toMillis();
  private static final int DISK_QUOTA_DIVISOR = 4;

  private static final String NAME_INFIX = ".quarantined-";
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);
  private static final Pattern NAME_PATTERN =
      Pattern.compile(
          "broker-([1-9][0-9]?)\\.quarantined-([0-9]{4,9})-([0-9]{8}T[0-9]{6}Z)-([a-z0-9-]+)");

  private final Disk disk;
  private final GuardedClock clock;
  private final Map<Path, Long> sizeCache = new ConcurrentHashMap<>();

  /** A quarantined directory and its sequence number. */
  private record NumberedDirectory(int number, QuarantinedDirectory directory) {}

  Quarantine(Disk disk, GuardedClock clock) {
    this.disk = disk;
    this.clock = clock;
  }

  /**
   * Quarantines a broker directory with a durable rename.
   *
   * @param reason a code of lowercase letters, digits and hyphens
   * @return the directory's new path
   */
  Path move(Path brokerDirectory, String reason) throws IOException {
    String suffix = nextSuffix(List.of(brokerDirectory), reason);
    Path quarantinePath = brokerDirectory.resolveSibling(brokerDirectory.getFileName() + suffix);
    disk.rename(brokerDirectory, quarantinePath);
    disk.forceDirectory(brokerDirectory.getParent());
    LOG.warn(
        "quarantined directory, no data was deleted: path={} reason={}", quarantinePath, reason);
    return quarantinePath;
  }

  /**
   * Durably moves parts of a broker directory that stays in use into a new quarantined directory.
   * After a power failure, each part is in one of the two directories.
   *
   * @param parts at least one path, relative to the broker directory
   * @param reason a code of lowercase letters, digits and hyphens
   */
  void moveParts(Path brokerDirectory, List<Path> parts, String reason) throws IOException {
    Path quarantinePath =
        brokerDirectory.resolveSibling(
            brokerDirectory.getFileName() + nextSuffix(List.of(brokerDirectory), reason));
    try {
      for (Path part : parts) {
        Path target = quarantinePath.resolve(part);
        disk.createDirectories(target.getParent());
        disk.forceDirectory(quarantinePath);
        disk.forceDirectory(quarantinePath.getParent());
        disk.rename(brokerDirectory.resolve(part), target);
        disk.forceDirectory(target.getParent());
        disk.forceDirectory(brokerDirectory.resolve(part).getParent());
        LOG.warn("quarantined directory, no data was deleted: path={} reason={}", target, reason);
      }
    } finally {
      sizeCache.remove(quarantinePath); // A concurrent listing may have cached a partial size.
    }
  }

  /** Returns a quarantine name suffix whose sequence number is unused by all the given brokers. */
  String nextSuffix(Collection<Path> brokerDirectories, String reason) throws IOException {
    int highest = 0;
    for (Path brokerDirectory : brokerDirectories) {
      for (Path path : disk.list(brokerDirectory.getParent())) {
        Optional<Matcher> matcher = match(brokerDirectory, path);
        if (matcher.isPresent()) {
          highest = Math.max(highest, number(matcher.get()));
        }
      }
    }
    return NAME_INFIX
        + "%04d-%s-%s".formatted(highest + 1, TIME_FORMAT.format(clock.instant()), reason);
  }

  /** Returns the broker's quarantined directories, oldest first. */
  List<QuarantinedDirectory> list(Path brokerDirectory) throws IOException {
    return listNumbered(brokerDirectory).stream().map(NumberedDirectory::directory).toList();
  }

  private List<NumberedDirectory> listNumbered(Path brokerDirectory) throws IOException {
    List<NumberedDirectory> directories = new ArrayList<>();
    for (Path path : disk.list(brokerDirectory.getParent())) {
      Optional<Matcher> matcher = match(brokerDirectory, path);
      if (matcher.isPresent()) {
        parse(path, matcher.get()).ifPresent(directories::add);
      }
    }
    directories.sort(
        Comparator.comparingInt(NumberedDirectory::number)
            .thenComparing(entry -> entry.directory().since())
            .thenComparing(entry -> entry.directory().path()));
    return directories;
  }

  private static Optional<Matcher> match(Path brokerDirectory, Path path) {
    Matcher matcher = NAME_PATTERN.matcher(path.getFileName().toString());
    return matcher.matches()
            && brokerDirectory.getFileName().toString().equals("broker-" + matcher.group(1))
        ? Optional.of(matcher)
        : Optional.empty();
  }

  private static int number(Matcher matcher) {
    return Integer.parseInt(matcher.group(2));
  }

  private Optional<NumberedDirectory> parse(Path path, Matcher matcher) throws IOException {
    Instant since;
    try {
      since = TIME_FORMAT.parse(matcher.group(3), Instant::from);
    } catch (DateTimeParseException e) {
      return Optional.empty(); // not created by Ottla, so ignore it
    }
    Long size = sizeCache.get(path);
    if (size == null) {
      size = sizeBytes(path);
      sizeCache.put(path, size); // quarantined directories do not change
    }
    return Optional.of(
        new NumberedDirectory(
            number(matcher), new QuarantinedDirectory(path, since, size, matcher.group(4))));
  }

  private long sizeBytes(Path path) throws IOException {
    if (Files.isSymbolicLink(path)) {
      return 0;
    }
    List<Path> children;
    try {
      children = disk.list(path);
    } catch (NotDirectoryException e) {
      return disk.sizeBytes(path);
    }
    long sum = 0;
    for (Path child : children) {
      sum += sizeBytes(child);
    }
    return sum;
  }

  /**
   * Deletes quarantined directories that exceed the retention limits. Must only be called while the
   * broker's current directory is intact.
   */
  void prune(Path brokerDirectory) throws IOException {
    List<NumberedDirectory> directories = listNumbered(brokerDirectory);
    long limitBytes = totalBytes(brokerDirectory) / DISK_QUOTA_DIVISOR;
    long usedBytes = directories.stream().mapToLong(entry -> entry.directory().sizeBytes()).sum();
    List<QuarantinedDirectory> oldestFirst =
        directories.stream().map(NumberedDirectory::directory).toList();
    for (QuarantinedDirectory candidate :
        oldestFirst.subList(0, Math.max(0, oldestFirst.size() - MIN_RETAINED))) {
      if (clock.ageMs(candidate.since().toEpochMilli()) > RETENTION_MS || usedBytes > limitBytes) {
        LOG.warn(
            "deleting old quarantined directory: path={} sizeBytes={}",
            candidate.path(),
            candidate.sizeBytes());
        disk.deleteTree(candidate.path());
        usedBytes -= candidate.sizeBytes();
        sizeCache.remove(candidate.path());
      }
    }
  }

  private long totalBytes(Path path) {
    try {
      return disk.space(path.getParent()).totalBytes();
    } catch (IOException e) {
      return Long.MAX_VALUE; // no quota if the disk size is unknown
    }
  }
}
