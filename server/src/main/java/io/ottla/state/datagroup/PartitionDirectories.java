package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.log.LogCheckpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Allocates the names of the partition directories under a broker's {@code topics/} directory,
 * which is shared by all of its data groups. Thread-safe; no lock is held during I/O.
 *
 * <p>Names can collide because groups apply entries independently: when a topic is deleted and
 * recreated, one group may create the new partition before another has dropped the old one.
 *
 * <pre>{@code
 * topics/liked-0/                        plain name
 * topics/liked-0.ids/                    its id log, which is named in the same ways
 * topics/liked-0.<topic uuid>/           qualified name, used if the plain name was taken
 * topics/liked-0.<topic uuid>.deleted/   dropped; deleted after a checkpoint that omits it
 * }</pre>
 *
 * A name is reserved in memory before its directory is created. A directory's group is determined
 * by its {@link PartitionMetadata}, not by its name.
 *
 * <p>Until all groups have been restored, a directory with missing or corrupt metadata could belong
 * to any of them, so its name is unavailable to new partitions. If no group has adopted it by then,
 * {@link #quarantineUnowned} quarantines it instead of deleting it.
 *
 * <ul>
 *   <li>{@code partition.metadata} has a checksum, because a group uses this file to decide which
 *       directories to remove. A corrupt file is treated as missing: the directory is identified by
 *       its name, and the file is rewritten from the checkpoint. An I/O error while reading the
 *       file fails the broker instead.
 *   <li>A directory with no identifiable owner is left in place until all groups have restored
 *       their state. Until then, creating or dropping a partition uses a different name.
 *       Directories that still belong to no group are then quarantined together in {@code
 *       broker-k.quarantined-…-unknown-partitions}, like any other directory.
 *   <li>A rebuild uses the source's directory name only if that name is free on this broker or
 *       belongs to the same group. Otherwise it uses a name that includes the topic id. The name is
 *       reserved until the copy is complete. The group's old directories on this broker are then
 *       removed, whatever their names.
 * </ul>
 */
public final class PartitionDirectories {
  static final String DELETED_SUFFIX = ".deleted";

  private static final Path TOPICS = Path.of("topics");
  private static final int MAX_NAME_BYTES = 255;

  /** The placeholder group of a directory that could belong to any group. */
  private static final int UNKNOWN_GROUP = -1;

  /** The placeholder group of a directory that is being quarantined. */
  private static final int QUARANTINING = -2;

  private final Disk disk;
  private final Path brokerDirectory;

  /**
   * Maps each reserved directory name to its data group, or to {@link #UNKNOWN_GROUP} or {@link
   * #QUARANTINING}.
   */
  private final Map<String, Integer> groupByName;

  /** A directory with intact metadata, which identifies its partition and group. */
  record OwnedDirectory(String name, PartitionMetadata metadata) {
    boolean isDeleted() {
      return name.endsWith(DELETED_SUFFIX);
    }
  }

  /** Moves directories out of the broker directory. */
  @FunctionalInterface
  public interface Mover {
    /**
     * Moves the directories, and makes the move durable before returning.
     *
     * @param directories one or more paths relative to the broker directory
     * @throws IOException if any directory may still be at its old location
     */
    void move(List<Path> directories) throws IOException;
  }

  private PartitionDirectories(Disk disk, Path brokerDirectory, Map<String, Integer> groupByName) {
    this.disk = disk;
    this.brokerDirectory = brokerDirectory;
    this.groupByName = groupByName;
  }

  /**
   * Scans the existing directories. Must be called once per broker startup, before any of the
   * broker's state machines is created.
   *
   * @throws IOException if a read fails; an unreadable file must not be treated as absent
   */
  public static PartitionDirectories open(Disk disk, Path brokerDirectory) throws IOException {
    disk.createDirectories(brokerDirectory.resolve(TOPICS));
    disk.forceDirectory(brokerDirectory);
    PartitionDirectories directories =
        new PartitionDirectories(disk, brokerDirectory, new ConcurrentHashMap<>());
    for (Path path : disk.list(brokerDirectory.resolve(TOPICS))) {
      int group =
          PartitionMetadata.read(disk, path).map(PartitionMetadata::group).orElse(UNKNOWN_GROUP);
      directories.groupByName.put(path.getFileName().toString(), group);
    }
    return directories;
  }

  /**
   * Returns the owning data group of each directory, keyed by path relative to the broker
   * directory. Omits directories with missing or corrupt metadata. Does not modify the disk.
   */
  public static Map<Path, Integer> readGroups(Disk disk, Path brokerDirectory) throws IOException {
    Map<Path, Integer> groups = new HashMap<>();
    for (OwnedDirectory directory : scan(disk, brokerDirectory)) {
      groups.put(TOPICS.resolve(directory.name()), directory.metadata().group());
    }
    return groups;
  }

  private List<OwnedDirectory> scan() throws IOException {
    return scan(disk, brokerDirectory);
  }

  private static List<OwnedDirectory> scan(Disk disk, Path brokerDirectory) throws IOException {
    List<OwnedDirectory> directories = new ArrayList<>();
    for (Path path : disk.list(brokerDirectory.resolve(TOPICS))) {
      String name = path.getFileName().toString();
      PartitionMetadata.read(disk, path)
          .ifPresent(metadata -> directories.add(new OwnedDirectory(name, metadata)));
    }
    return directories;
  }

  /**
   * Rescans a group's directories and updates its reservations, because a rebuild may have replaced
   * them.
   */
  List<OwnedDirectory> rescan(int group) throws IOException {
    List<OwnedDirectory> directories = ownedBy(group);
    Set<String> names = new HashSet<>();
    for (OwnedDirectory directory : directories) {
      groupByName.put(directory.name(), group);
      names.add(directory.name());
    }
    // Release only the stale names, so that no other group can reserve a live one during the
    // rescan.
    groupByName
        .entrySet()
        .removeIf(entry -> entry.getValue() == group && !names.contains(entry.getKey()));
    return directories;
  }

  /** Scans the disk for the directories that belong to a group. */
  List<OwnedDirectory> ownedBy(int group) throws IOException {
    List<OwnedDirectory> directories = new ArrayList<>();
    for (OwnedDirectory directory : scan()) {
      if (directory.metadata().group() == group) {
        directories.add(directory);
      }
    }
    return directories;
  }

  /**
   * Reserves an unused directory name for a partition: the plain name if it is free, otherwise a
   * qualified one.
   */
  String reserveName(PartitionMetadata metadata) throws IOException {
    String name = plainName(metadata);
    return tryReserve(name, metadata.group())
        ? name
        : reserveQualifiedName(metadata, "", this::tryReserve);
  }

  /** Tries to reserve a name for a group, and returns false if it is unavailable. */
  private interface NameReserver {
    boolean tryReserve(String name, int group) throws IOException;
  }

  private String reserveQualifiedName(
      PartitionMetadata metadata, String suffix, NameReserver reserver) throws IOException {
    String name = qualifiedName(metadata, suffix);
    String discriminator = "." + metadata.incarnation();
    for (int attempt = 2; !reserver.tryReserve(name, metadata.group()); attempt++) {
      name = qualifiedName(metadata, discriminator + suffix);
      discriminator = "." + metadata.incarnation() + "." + attempt;
    }
    return name;
  }

  /**
   * Reserves a name for a directory that is being copied from another broker. The original name is
   * kept, unless it belongs to another group or to an unknown one, in which case a qualified name
   * is used. The copy may replace a directory of the same group.
   *
   * @return the path relative to the broker directory
   */
  Path reserveForCopy(String name, PartitionMetadata metadata) throws IOException {
    return relativePath(
        tryReserveOrReuse(name, metadata.group())
            ? name
            : reserveQualifiedName(metadata, "", this::tryReserveOrReuse));
  }

  private boolean tryReserveOrReuse(String name, int group) throws IOException {
    return tryReserve(name, group) || Objects.equals(groupByName.get(name), group);
  }

  /** Reserves a name, or returns false if it is already reserved or exists on disk. */
  private boolean tryReserve(String name, int group) throws IOException {
    if (groupByName.putIfAbsent(name, group) != null) {
      return false;
    }
    if (disk.exists(path(name))) {
      groupByName.replace(name, group, UNKNOWN_GROUP);
      return false;
    }
    return true;
  }

  /**
   * Adopts a directory that has one of the partition's possible names, but whose metadata is
   * missing or corrupt. Removes the deletion mark, if any. Prefers a directory that contains all
   * segments, and then one with a qualified name.
   *
   * @param log describes the files that the partition must have
   * @return the directory name, or empty if there is no such directory
   */
  Optional<String> adoptUnowned(PartitionMetadata metadata, LogCheckpoint log) throws IOException {
    List<String> candidates = new ArrayList<>();
    List<String> incomplete = new ArrayList<>();
    for (String name : possibleNamesIncludingDeleted(metadata)) {
      if (disk.exists(path(name)) && PartitionMetadata.read(disk, path(name)).isEmpty()) {
        (log.hasAllFilesIn(disk, path(name)) ? candidates : incomplete).add(name);
      }
    }
    candidates.addAll(incomplete);
    for (String name : candidates) {
      if (groupByName.replace(name, UNKNOWN_GROUP, metadata.group())
          || groupByName.putIfAbsent(name, metadata.group()) == null) {
        return Optional.of(name.endsWith(DELETED_SUFFIX) ? unmarkDeleted(name, metadata) : name);
      }
    }
    return Optional.empty();
  }

  private static List<String> possibleNamesIncludingDeleted(PartitionMetadata metadata) {
    return List.of(
        qualifiedName(metadata, "." + metadata.incarnation()),
        qualifiedName(metadata, ""),
        qualifiedName(metadata, "." + metadata.incarnation() + DELETED_SUFFIX),
        qualifiedName(metadata, DELETED_SUFFIX),
        plainName(metadata));
  }

  /**
   * Quarantines the directories that no group has adopted. Called after all of the broker's groups
   * have been restored. If the move fails, their names stay reserved until the next startup.
   * Regular files are ignored.
   */
  public void quarantineUnowned(Mover mover) throws IOException {
    List<String> unowned = new ArrayList<>();
    for (String name : List.copyOf(groupByName.keySet())) {
      if (disk.isDirectory(path(name)) && groupByName.replace(name, UNKNOWN_GROUP, QUARANTINING)) {
        unowned.add(name);
      }
    }
    if (unowned.isEmpty()) {
      return;
    }
    unowned.sort(Comparator.naturalOrder());
    try {
      mover.move(unowned.stream().map(this::relativePath).toList());
      unowned.forEach(groupByName::remove);
    } finally {
      unowned.forEach(name -> groupByName.replace(name, QUARANTINING, UNKNOWN_GROUP));
    }
  }

  /** Returns the possible names of a partition's directory, qualified names first. */
  static List<String> possibleNames(PartitionMetadata metadata) {
    return List.of(
        qualifiedName(metadata, "." + metadata.incarnation()),
        qualifiedName(metadata, ""),
        plainName(metadata));
  }

  /**
   * Renames a dropped partition's directory to end in {@code .deleted}, which frees its name.
   *
   * @return the new directory name
   */
  String markDeleted(String name, PartitionMetadata metadata) throws IOException {
    String deletedName = reserveQualifiedName(metadata, DELETED_SUFFIX, this::tryReserve);
    disk.rename(path(name), path(deletedName));
    groupByName.remove(name);
    return deletedName;
  }

  /**
   * Reverts {@link #markDeleted}, when restoring a checkpoint that precedes the drop.
   *
   * @return the new directory name
   */
  String unmarkDeleted(String deletedName, PartitionMetadata metadata) throws IOException {
    String name = reserveName(metadata);
    disk.rename(path(deletedName), path(name));
    groupByName.remove(deletedName);
    return name;
  }

  /** Deletes a directory recursively and releases its name. */
  void remove(String name) throws IOException {
    disk.deleteTree(path(name));
    groupByName.remove(name);
  }

  Path path(String name) {
    return brokerDirectory.resolve(TOPICS).resolve(name);
  }

  /** Returns the path of a directory relative to the broker's directory. */
  Path relativePath(String name) {
    return TOPICS.resolve(name);
  }

  /** Fsyncs {@code topics/}, which makes the directory names durable. */
  void sync() throws IOException {
    disk.forceDirectory(brokerDirectory.resolve(TOPICS));
  }

  private static String plainName(PartitionMetadata metadata) {
    return nameEndingIn(metadata, "");
  }

  /** Returns a name that includes the topic id. */
  private static String qualifiedName(PartitionMetadata metadata, String suffix) {
    return nameEndingIn(metadata, "." + metadata.topicId() + suffix);
  }

  /** Truncates the topic name to fit the file name length limit. */
  private static String nameEndingIn(PartitionMetadata metadata, String suffix) {
    int number = metadata.partition();
    String tail = (metadata.isIdLog() ? "-" + ~number + ".ids" : "-" + number) + suffix;
    String topic = metadata.topicName();
    int maxTopicLength = MAX_NAME_BYTES - tail.length();
    return topic.substring(0, Math.min(topic.length(), maxTopicLength)) + tail;
  }
}
