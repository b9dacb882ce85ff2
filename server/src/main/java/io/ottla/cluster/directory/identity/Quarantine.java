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
 * Manages the directories that were set aside from brokers' places. These are directories that are
 * not the broker's current one, and parts that were taken out of the current one. To set a
 * directory aside is to rename it; this deletes nothing. Thread-safe.
 *
 * <pre>{@code
 * broker-2.set-aside-0007-20261126T214501Z-older-copy    beside broker-2: number, when (UTC), why
 * }</pre>
 *
 * Each new directory gets a higher number than all existing ones, so the numbers show which one is
 * newer. The time comes from the cluster's guarded clock.
 *
 * <h2>How long they stay</h2>
 *
 * The newest {@value #KEPT} directories of each broker stay until somebody removes them. The others
 * are removed after seven days, the oldest first. They are removed earlier if this broker's
 * directories take more than a quarter of their disk. Nothing is removed while the broker's own
 * directory is not whole.
 */
final class Quarantine {
  private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);

  static final int KEPT = 3;
  private static final long YOUNG_MS = Duration.ofDays(7).toMillis();
  private static final int SHARE_OF_DISK = 4;

  private static final String MARK = ".set-aside-";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);
  private static final Pattern NAME =
      Pattern.compile(
          "broker-([1-9][0-9]?)\\.set-aside-([0-9]{4,9})-([0-9]{8}T[0-9]{6}Z)-([a-z0-9-]+)");

  private final Disk disk;
  private final GuardedClock clock;
  private final Map<Path, Long> sizes = new ConcurrentHashMap<>();

  /** A directory that was set aside, and its number. */
  private record NumberedDirectory(int number, QuarantinedDirectory directory) {}

  Quarantine(Disk disk, GuardedClock clock) {
    this.disk = disk;
    this.clock = clock;
  }

  /**
   * Sets a directory aside by a rename, which is durable when this returns.
   *
   * @param reason the reason, in small letters, digits and hyphens
   * @return the directory's new path
   */
  Path move(Path brokerDirectory, String reason) throws IOException {
    String mark = mark(List.of(brokerDirectory), reason);
    Path aside = brokerDirectory.resolveSibling(brokerDirectory.getFileName() + mark);
    disk.rename(brokerDirectory, aside);
    disk.forceDirectory(brokerDirectory.getParent());
    LOG.warn("directory set aside, nothing is deleted: path={} reason={}", aside, reason);
    return aside;
  }

  /**
   * Moves parts of a broker's directory, which stays in use, into a new directory that is set
   * aside. The move is durable when this returns. After a power cut, each part is in one of the two
   * directories.
   *
   * @param parts paths relative to the broker's directory, at least one
   * @param reason the reason, in small letters, digits and hyphens
   */
  void moveParts(Path brokerDirectory, List<Path> parts, String reason) throws IOException {
    Path aside =
        brokerDirectory.resolveSibling(
            brokerDirectory.getFileName() + mark(List.of(brokerDirectory), reason));
    try {
      for (Path part : parts) {
        Path target = aside.resolve(part);
        disk.createDirectories(target.getParent());
        disk.forceDirectory(aside);
        disk.forceDirectory(aside.getParent());
        disk.rename(brokerDirectory.resolve(part), target);
        disk.forceDirectory(target.getParent());
        disk.forceDirectory(brokerDirectory.resolve(part).getParent());
        LOG.warn("directory set aside, nothing is deleted: path={} reason={}", target, reason);
      }
    } finally {
      sizes.remove(aside); // a reader may have stored an earlier size
    }
  }

  /**
   * Returns the suffix that a directory's name gets when it is set aside. The suffix is the same
   * for all of these brokers.
   */
  String mark(Collection<Path> brokerDirectories, String reason) throws IOException {
    int highest = 0;
    for (Path each : brokerDirectories) {
      for (Path path : disk.list(each.getParent())) {
        Optional<Matcher> name = match(each, path);
        if (name.isPresent()) {
          highest = Math.max(highest, number(name.get()));
        }
      }
    }
    return MARK + "%04d-%s-%s".formatted(highest + 1, TIME.format(clock.instant()), reason);
  }

  /** Returns the directories that were set aside beside a broker's place, the oldest first. */
  List<QuarantinedDirectory> of(Path brokerDirectory) throws IOException {
    return numbered(brokerDirectory).stream().map(NumberedDirectory::directory).toList();
  }

  private List<NumberedDirectory> numbered(Path brokerDirectory) throws IOException {
    List<NumberedDirectory> found = new ArrayList<>();
    for (Path path : disk.list(brokerDirectory.getParent())) {
      Optional<Matcher> name = match(brokerDirectory, path);
      if (name.isPresent()) {
        parse(path, name.get()).ifPresent(found::add);
      }
    }
    found.sort(
        Comparator.comparingInt(NumberedDirectory::number)
            .thenComparing(each -> each.directory().since())
            .thenComparing(each -> each.directory().path()));
    return found;
  }

  private static Optional<Matcher> match(Path brokerDirectory, Path path) {
    Matcher name = NAME.matcher(path.getFileName().toString());
    return name.matches()
            && brokerDirectory.getFileName().toString().equals("broker-" + name.group(1))
        ? Optional.of(name)
        : Optional.empty();
  }

  private static int number(Matcher name) {
    return Integer.parseInt(name.group(2));
  }

  private Optional<NumberedDirectory> parse(Path path, Matcher name) throws IOException {
    Instant since;
    try {
      since = TIME.parse(name.group(3), Instant::from);
    } catch (DateTimeParseException e) {
      return Optional.empty(); // not one of Ottla's names, so never changed
    }
    Long size = sizes.get(path);
    if (size == null) {
      size = sizeBytes(path);
      sizes.put(path, size); // the directory does not change any more
    }
    return Optional.of(
        new NumberedDirectory(
            number(name), new QuarantinedDirectory(path, since, size, name.group(4))));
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
   * Removes the directories beyond the limits. Only called while the broker's own directory is
   * whole.
   */
  void prune(Path brokerDirectory) throws IOException {
    List<NumberedDirectory> all = numbered(brokerDirectory);
    long limitBytes = totalBytes(brokerDirectory) / SHARE_OF_DISK;
    long heldBytes = all.stream().mapToLong(each -> each.directory().sizeBytes()).sum();
    List<QuarantinedDirectory> inOrder = all.stream().map(NumberedDirectory::directory).toList();
    for (QuarantinedDirectory old : inOrder.subList(0, Math.max(0, inOrder.size() - KEPT))) {
      if (clock.ageMs(old.since().toEpochMilli()) > YOUNG_MS || heldBytes > limitBytes) {
        LOG.warn(
            "directory that was set aside is removed, newer ones stay: path={} sizeBytes={}",
            old.path(),
            old.sizeBytes());
        disk.deleteTree(old.path());
        heldBytes -= old.sizeBytes();
        sizes.remove(old.path());
      }
    }
  }

  private long totalBytes(Path path) {
    try {
      return disk.space(path.getParent()).totalBytes();
    } catch (IOException e) {
      return Long.MAX_VALUE; // a disk of unknown size sets no limit
    }
  }
}
