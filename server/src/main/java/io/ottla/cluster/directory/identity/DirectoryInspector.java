package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.Home;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inspects the directories in brokers' places, and changes nothing. Immutable, thread-safe.
 *
 * <p>A broker lives in the data directory that its cluster's file names. If its current directory
 * is in another given data directory, it is found there.
 */
final class DirectoryInspector {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryInspector.class);

  /** The names of the directories that hold the data that a broker must not lose. */
  private static final List<String> DATA = List.of("raft", "checkpoints", "topics", "rebuild");

  private final Disk disk;
  private final BrokerFiles files;
  private final List<Path> dataDirectories;
  private final List<GroupSpec> groups;

  DirectoryInspector(Disk disk, List<Path> dataDirectories, List<GroupSpec> groups) {
    this.disk = disk;
    this.files = new BrokerFiles(disk);
    this.dataDirectories = dataDirectories;
    this.groups = groups;
  }

  /**
   * Returns the cluster's file, adapted to the given data directories. If there is only one now,
   * and was only one before, its path may have changed. Then all homes get the new path, even those
   * of brokers that cannot start now.
   */
  static ClusterFile moved(ClusterFile cluster, List<Path> dataDirectories) {
    boolean isOne =
        dataDirectories.size() == 1
            && cluster.brokers().stream().map(Home::dataDirectory).distinct().count() == 1;
    if (!isOne) {
      return cluster;
    }
    String now = dataDirectories.getFirst().toString();
    return new ClusterFile(
        cluster.version(),
        cluster.revision(),
        cluster.state(),
        cluster.identity(),
        cluster.brokers().stream().map(home -> home.movedTo(now)).toList(),
        cluster.kafkaPort(),
        cluster.recovered());
  }

  static Path place(Path dataDirectory, ClusterFile cluster, int id) {
    return dataDirectory.resolve(cluster.identity().logDirectory()).resolve("broker-" + id);
  }

  /**
   * Returns the data directory for a broker that has none yet. This spreads the brokers over all
   * data directories.
   */
  Path firstPlace(int id) {
    return dataDirectories.get((id - 1) % dataDirectories.size());
  }

  /**
   * Finds the directory of a broker and its state.
   *
   * @throws BrokerDirectoryException if the broker's data directory is not among those given, and
   *     no other one holds the broker's current directory
   * @throws IOException if a directory cannot be read
   */
  DirectoryStatus find(ClusterFile cluster, int id) throws IOException {
    String written = cluster.home(id).dataDirectory();
    Path expected = written.isEmpty() ? firstPlace(id) : Path.of(written);
    List<Path> candidates = new ArrayList<>(dataDirectories);
    boolean given = candidates.remove(expected);
    if (given) {
      candidates.addFirst(expected);
    }
    Optional<DirectoryStatus> own = Optional.empty();
    for (Path candidate : candidates) {
      DirectoryStatus found = look(candidate, cluster, id);
      if (found instanceof DirectoryStatus.Own && own.isPresent()) {
        LOG.warn(
            "broker has two directories that say they are its own: cluster={} broker={} used={}"
                + " ignored={}",
            cluster.identity().name(),
            id,
            place(own.get().dataDirectory(), cluster, id),
            place(candidate, cluster, id));
      } else if (found instanceof DirectoryStatus.Own) {
        own = Optional.of(found);
      }
    }
    if (own.isPresent()) {
      return own.get();
    }
    if (!given) {
      throw new BrokerDirectoryException(
          "broker "
              + id
              + " of cluster "
              + cluster.identity().name()
              + " lives in data directory "
              + expected
              + ", which is not among those given: give it again with --data-dir; an empty"
              + " directory there is filled from the other brokers");
    }
    return look(expected, cluster, id);
  }

  private DirectoryStatus look(Path dataDirectory, ClusterFile cluster, int id) throws IOException {
    Path place = place(dataDirectory, cluster, id);
    List<BrokerFile> whole = files.read(place);
    for (BrokerFile file : whole) {
      if (file.strangeness(cluster, id).isEmpty()) {
        return new DirectoryStatus.Own(dataDirectory, file.generation(), whole.size() == 2);
      }
    }
    boolean holdsData = false;
    for (String name : DATA) {
      holdsData |= !disk.list(place.resolve(name)).isEmpty();
    }
    if (!whole.isEmpty()) {
      String reason = whole.getFirst().strangeness(cluster, id).orElseThrow();
      return holdsData
          ? new DirectoryStatus.Other(dataDirectory, reason)
          : new DirectoryStatus.Nothing(dataDirectory);
    }
    return holdsData
        ? new DirectoryStatus.Unknown(
            dataDirectory, holdsItsGroups(place, id), String.join("; ", files.damage(place)))
        : new DirectoryStatus.Nothing(dataDirectory);
  }

  /**
   * Returns whether a missing broker can be recreated. In each of its groups, more than half of the
   * other members must be in {@code own}.
   */
  boolean canBeRebuilt(int id, Set<Integer> own) {
    for (GroupSpec group : groups) {
      if (group.memberBrokerIds().contains(id)) {
        List<Integer> others =
            group.memberBrokerIds().stream().filter(member -> member != id).toList();
        if (others.stream().filter(own::contains).count() * 2 <= others.size()) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Returns whether a missing broker can be recreated from the brokers that have their directories
   * now.
   */
  boolean canBeRebuilt(ClusterFile cluster, int id) throws IOException {
    Set<Integer> own = new TreeSet<>();
    for (Home home : cluster.brokers()) {
      if (find(cluster, home.id()) instanceof DirectoryStatus.Own) {
        own.add(home.id());
      }
    }
    return canBeRebuilt(id, own);
  }

  /**
   * Returns whether a directory has journals, and all are those of groups that this broker is a
   * member of.
   */
  boolean holdsItsGroups(Path place, int id) throws IOException {
    Set<String> expected =
        groups.stream()
            .filter(group -> group.memberBrokerIds().contains(id))
            .map(group -> group.id().toString())
            .collect(Collectors.toSet());
    List<String> there =
        disk.list(place.resolve("raft")).stream()
            .map(path -> path.getFileName().toString())
            .toList();
    return !there.isEmpty() && expected.containsAll(there);
  }
}
