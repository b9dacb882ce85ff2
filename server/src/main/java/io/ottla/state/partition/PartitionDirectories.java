package io.ottla.state.partition;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.log.LogCheckpoint;
import java.io.IOException;
import java.nio.file.NotDirectoryException;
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
 * The directory names below a broker's {@code topics/}, which the stores of its data groups share.
 * The groups apply entries at their own pace. After a topic was deleted and created again, one
 * group may create its new partition before another drops the old one. Thread-safe; no lock is held
 * across I/O.
 *
 * <pre>{@code
 * topics/liked-0/                            a partition
 * topics/liked-0.<topic uuid>/               one whose name was still taken when it was created
 * topics/liked-0.<topic uuid>.deleted/       dropped; removed after a checkpoint without it
 * }</pre>
 *
 * A name is claimed in memory before its directory is created. The owner of a directory is recorded
 * in its {@link PartitionMetadata}, never in its name.
 *
 * <p>A directory whose metadata is missing or damaged may belong to any group until all groups have
 * restored. It keeps its name until then, and a new partition takes another name. Directories that
 * no group has adopted by then are moved out by {@link #setAsideUnknown}, and not deleted.
 */
public final class PartitionDirectories {
  static final String DELETED_SUFFIX = ".deleted";

  private static final Path TOPICS = Path.of("topics");
  private static final int MAX_NAME_BYTES = 255;

  /** The owner of a directory that may belong to any group. */
  private static final int UNKNOWN = -1;

  /** The owner of a directory that is being set aside. */
  private static final int LEAVING = -2;

  private final Disk disk;
  private final Path brokerDirectory;

  /** The data group that has each directory name, or {@link #UNKNOWN} or {@link #LEAVING}. */
  private final Map<String, Integer> claims;

  /** A directory and its metadata, which says which partition it belongs to. */
  record Owned(String name, PartitionMetadata metadata) {
    boolean isDeleted() {
      return name.endsWith(DELETED_SUFFIX);
    }
  }

  /** Moves directories out of a broker's own directory. The move is durable when this returns. */
  @FunctionalInterface
  public interface Mover {
    /**
     * Moves the directories.
     *
     * @param directories paths relative to the broker's directory, at least one
     * @throws IOException if one or more directories may still be in their old place
     */
    void move(List<Path> directories) throws IOException;
  }

  private PartitionDirectories(Disk disk, Path brokerDirectory, Map<String, Integer> claims) {
    this.disk = disk;
    this.brokerDirectory = brokerDirectory;
    this.claims = claims;
  }

  /**
   * Reads the existing directories. Must be called once per start of a broker, before any of its
   * stores is created.
   *
   * @throws IOException if something cannot be read, which does not prove that nothing is there
   */
  public static PartitionDirectories open(Disk disk, Path brokerDirectory) throws IOException {
    disk.createDirectories(brokerDirectory.resolve(TOPICS));
    disk.forceDirectory(brokerDirectory);
    PartitionDirectories directories =
        new PartitionDirectories(disk, brokerDirectory, new ConcurrentHashMap<>());
    for (Path path : disk.list(brokerDirectory.resolve(TOPICS))) {
      int group = PartitionMetadata.read(disk, path).map(PartitionMetadata::group).orElse(UNKNOWN);
      directories.claims.put(path.getFileName().toString(), group);
    }
    return directories;
  }

  /**
   * Returns the data group of each directory, by its path relative to the broker's directory.
   * Changes nothing. Directories whose metadata is missing or damaged are left out.
   */
  public static Map<Path, Integer> groups(Disk disk, Path brokerDirectory) throws IOException {
    Map<Path, Integer> groups = new HashMap<>();
    for (Owned each : scan(disk, brokerDirectory)) {
      groups.put(TOPICS.resolve(each.name()), each.metadata().group());
    }
    return groups;
  }

  private List<Owned> scan() throws IOException {
    return scan(disk, brokerDirectory);
  }

  private static List<Owned> scan(Disk disk, Path brokerDirectory) throws IOException {
    List<Owned> owned = new ArrayList<>();
    for (Path path : disk.list(brokerDirectory.resolve(TOPICS))) {
      String name = path.getFileName().toString();
      PartitionMetadata.read(disk, path).ifPresent(found -> owned.add(new Owned(name, found)));
    }
    return owned;
  }

  /** Reads a group's directories again, since a rebuild may have replaced them. */
  List<Owned> rescan(int group) throws IOException {
    List<Owned> found = owned(group);
    Set<String> names = new HashSet<>();
    for (Owned directory : found) {
      claims.put(directory.name(), group);
      names.add(directory.name());
    }
    // The names that stay are claimed throughout, so that no other group can take one in between.
    claims
        .entrySet()
        .removeIf(claim -> claim.getValue() == group && !names.contains(claim.getKey()));
    return found;
  }

  /** Returns the directories that a group has on disk. */
  List<Owned> owned(int group) throws IOException {
    List<Owned> found = new ArrayList<>();
    for (Owned directory : scan()) {
      if (directory.metadata().group() == group) {
        found.add(directory);
      }
    }
    return found;
  }

  /**
   * Claims a name for a partition: its plain name, or a longer one while the plain name is taken.
   * No directory has the claimed name yet.
   */
  String claim(PartitionMetadata metadata) throws IOException {
    String plain = plainName(metadata);
    return claimFree(plain, metadata.group()) ? plain : claimLong(metadata, "", this::claimFree);
  }

  /** Claims a name for a group, or returns false if the group cannot have it. */
  private interface NameClaim {
    boolean tryFor(String name, int group) throws IOException;
  }

  private String claimLong(PartitionMetadata metadata, String suffix, NameClaim claim)
      throws IOException {
    String name = longName(metadata, suffix);
    String more = "." + metadata.incarnation();
    for (int number = 2; !claim.tryFor(name, metadata.group()); number++) {
      name = longName(metadata, more + suffix);
      more = "." + metadata.incarnation() + "." + number;
    }
    return name;
  }

  /**
   * Claims a place for a directory that is about to arrive from another broker. The directory keeps
   * its name, unless this broker has another group's or an unknown directory of that name. Then it
   * gets a name that only this partition has. A directory of the group itself in that place is
   * replaced.
   */
  Path claimToArrive(String name, PartitionMetadata metadata) throws IOException {
    return relativePath(
        claimFreeOrOwn(name, metadata.group())
            ? name
            : claimLong(metadata, "", this::claimFreeOrOwn));
  }

  private boolean claimFreeOrOwn(String name, int group) throws IOException {
    return claimFree(name, group) || Objects.equals(claims.get(name), group);
  }

  /**
   * Claims a name if it is free. Returns false if the name is taken, or if an unknown directory has
   * it.
   */
  private boolean claimFree(String name, int group) throws IOException {
    if (claims.putIfAbsent(name, group) != null) {
      return false;
    }
    if (disk.exists(path(name))) {
      claims.replace(name, group, UNKNOWN);
      return false;
    }
    return true;
  }

  /**
   * Claims a directory that has one of the partition's names, but missing or damaged metadata. A
   * directory that was moved aside is moved back. Of several directories, one with all segments
   * comes first, then one whose name no other topic has.
   *
   * @param log the files that the partition must have
   * @return the directory's name, or empty if there is no such directory
   */
  Optional<String> adoptUnowned(PartitionMetadata metadata, LogCheckpoint log) throws IOException {
    List<String> whole = new ArrayList<>();
    List<String> others = new ArrayList<>();
    for (String name : namesOnDisk(metadata)) {
      if (disk.exists(path(name)) && PartitionMetadata.read(disk, path(name)).isEmpty()) {
        (log.hasAllFilesIn(disk, path(name)) ? whole : others).add(name);
      }
    }
    whole.addAll(others);
    for (String name : whole) {
      if (claims.replace(name, UNKNOWN, metadata.group())
          || claims.putIfAbsent(name, metadata.group()) == null) {
        return Optional.of(name.endsWith(DELETED_SUFFIX) ? moveBack(name, metadata) : name);
      }
    }
    return Optional.empty();
  }

  private static List<String> namesOnDisk(PartitionMetadata metadata) {
    return List.of(
        longName(metadata, "." + metadata.incarnation()),
        longName(metadata, ""),
        longName(metadata, "." + metadata.incarnation() + DELETED_SUFFIX),
        longName(metadata, DELETED_SUFFIX),
        plainName(metadata));
  }

  /**
   * Moves out the directories that no group has adopted. Called once all groups of the broker have
   * restored. If the directories cannot be moved, they stay and keep their names until the next
   * start. Plain files stay too.
   */
  public void setAsideUnknown(Mover mover) throws IOException {
    List<String> leaving = new ArrayList<>();
    for (String name : List.copyOf(claims.keySet())) {
      if (isDirectory(path(name)) && claims.replace(name, UNKNOWN, LEAVING)) {
        leaving.add(name);
      }
    }
    if (leaving.isEmpty()) {
      return;
    }
    leaving.sort(Comparator.naturalOrder());
    try {
      mover.move(leaving.stream().map(this::relativePath).toList());
      leaving.forEach(claims::remove);
    } finally {
      leaving.forEach(name -> claims.replace(name, LEAVING, UNKNOWN));
    }
  }

  private boolean isDirectory(Path path) throws IOException {
    try {
      disk.list(path);
      return disk.exists(path);
    } catch (NotDirectoryException e) {
      return false;
    }
  }

  /**
   * Returns the possible names of a partition's directory. The names that only this partition can
   * have come first.
   */
  static List<String> names(PartitionMetadata metadata) {
    return List.of(
        longName(metadata, "." + metadata.incarnation()),
        longName(metadata, ""),
        plainName(metadata));
  }

  /**
   * Moves a dropped partition's directory out of the way.
   *
   * @return the directory's new name
   */
  String moveAside(String name, PartitionMetadata metadata) throws IOException {
    String aside = claimLong(metadata, DELETED_SUFFIX, this::claimFree);
    disk.rename(path(name), path(aside));
    claims.remove(name);
    return aside;
  }

  /**
   * Moves back a directory that {@link #moveAside} moved, since a restore undoes the drop.
   *
   * @return the directory's new name
   */
  String moveBack(String aside, PartitionMetadata metadata) throws IOException {
    String name = claim(metadata);
    disk.rename(path(aside), path(name));
    claims.remove(aside);
    return name;
  }

  /** Removes a directory and everything in it. */
  void remove(String name) throws IOException {
    disk.deleteTree(path(name));
    claims.remove(name);
  }

  Path path(String name) {
    return brokerDirectory.resolve(TOPICS).resolve(name);
  }

  /** Returns the path of a directory relative to the broker's directory. */
  Path relativePath(String name) {
    return TOPICS.resolve(name);
  }

  /** Makes the directory names durable. */
  void force() throws IOException {
    disk.forceDirectory(brokerDirectory.resolve(TOPICS));
  }

  private static String plainName(PartitionMetadata metadata) {
    return metadata.topicName() + "-" + metadata.partition();
  }

  /**
   * Returns a name that no other topic has. A long topic name is cut, since file names have a size
   * limit.
   */
  private static String longName(PartitionMetadata metadata, String suffix) {
    String tail = "-" + metadata.partition() + "." + metadata.topicId() + suffix;
    String topic = metadata.topicName();
    int room = MAX_NAME_BYTES - tail.length();
    return topic.substring(0, Math.min(topic.length(), room)) + tail;
  }
}
