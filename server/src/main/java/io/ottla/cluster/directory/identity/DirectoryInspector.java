package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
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
 * Inspects broker directories without modifying them. Immutable and thread-safe.
 *
 * <p>A broker directory is expected in the data directory recorded in {@code cluster.json}, but is
 * also found if it was moved to another configured data directory.
 */
final class DirectoryInspector {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryInspector.class);

  /** The subdirectories that contain data which a broker must not lose. */
  private static final List<String> DATA_SUBDIRECTORIES =
      List.of("raft", "checkpoints", "topics", "rebuild");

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
   * Adjusts the cluster file for a data directory that may have been moved. If exactly one data
   * directory is recorded and exactly one is configured, all brokers get the configured path,
   * including those that cannot start now. Otherwise the file is returned unchanged.
   */
  static ClusterFile relocate(ClusterFile cluster, List<Path> dataDirectories) {
    boolean isSingleDirectory =
        dataDirectories.size() == 1
            && cluster.brokers().stream().map(BrokerEntry::dataDirectory).distinct().count() == 1;
    if (!isSingleDirectory) {
      return cluster;
    }
    String newPath = dataDirectories.getFirst().toString();
    return new ClusterFile(
        cluster.version(),
        cluster.revision(),
        cluster.state(),
        cluster.identity(),
        cluster.brokers().stream().map(entry -> entry.withDataDirectory(newPath)).toList(),
        cluster.kafkaPort(),
        cluster.recoveryState());
  }

  static Path brokerDirectory(Path dataDirectory, ClusterFile cluster, int id) {
    return dataDirectory.resolve(cluster.identity().logDirectory()).resolve("broker-" + id);
  }

  /**
   * Returns the data directory for a broker that has none yet, assigned round-robin by broker id.
   */
  Path defaultDataDirectory(int id) {
    return dataDirectories.get((id - 1) % dataDirectories.size());
  }

  /**
   * Locates a broker's directory and returns its status.
   *
   * @throws BrokerDirectoryException if the broker's data directory is not configured, and no
   *     configured one contains its current directory
   * @throws IOException if a directory cannot be read
   */
  DirectoryStatus inspect(ClusterFile cluster, int id) throws IOException {
    String recorded = cluster.broker(id).dataDirectory();
    Path expected = recorded.isEmpty() ? defaultDataDirectory(id) : Path.of(recorded);
    List<Path> candidates = new ArrayList<>(dataDirectories);
    boolean isConfigured = candidates.remove(expected);
    if (isConfigured) {
      candidates.addFirst(expected);
    }
    Optional<DirectoryStatus> valid = Optional.empty();
    for (Path candidate : candidates) {
      DirectoryStatus status = inspectIn(candidate, cluster, id);
      if (status instanceof DirectoryStatus.Valid && valid.isPresent()) {
        LOG.warn(
            "found two valid directories for one broker: cluster={} broker={} used={} ignored={}",
            cluster.identity().name(),
            id,
            brokerDirectory(valid.get().dataDirectory(), cluster, id),
            brokerDirectory(candidate, cluster, id));
      } else if (status instanceof DirectoryStatus.Valid) {
        valid = Optional.of(status);
      }
    }
    if (valid.isPresent()) {
      return valid.get();
    }
    if (!isConfigured) {
      throw new BrokerDirectoryException(
          "broker "
              + id
              + " of cluster "
              + cluster.identity().name()
              + " is stored in data directory "
              + expected
              + ", which is not configured: add it with --data-dir; if it is empty, the broker"
              + " is rebuilt from the other brokers");
    }
    return inspectIn(expected, cluster, id);
  }

  private DirectoryStatus inspectIn(Path dataDirectory, ClusterFile cluster, int id)
      throws IOException {
    Path directory = brokerDirectory(dataDirectory, cluster, id);
    List<BrokerFile> intact = files.read(directory);
    for (BrokerFile file : intact) {
      if (file.mismatchReason(cluster, id).isEmpty()) {
        return new DirectoryStatus.Valid(dataDirectory, file.generation(), intact.size() == 2);
      }
    }
    boolean hasData = false;
    for (String name : DATA_SUBDIRECTORIES) {
      hasData |= !disk.list(directory.resolve(name)).isEmpty();
    }
    if (!intact.isEmpty()) {
      String reason = intact.getFirst().mismatchReason(cluster, id).orElseThrow();
      return hasData
          ? new DirectoryStatus.Mismatched(dataDirectory, reason)
          : new DirectoryStatus.Missing(dataDirectory);
    }
    return hasData
        ? new DirectoryStatus.Unidentified(
            dataDirectory, hasMatchingJournals(directory, id), files.describeDamage(directory))
        : new DirectoryStatus.Missing(dataDirectory);
  }

  /**
   * Returns whether a missing broker can be recreated. In each of its groups, more than half of the
   * other members must be in {@code validBrokers}.
   */
  boolean canBeRebuilt(int id, Set<Integer> validBrokers) {
    for (GroupSpec group : groups) {
      if (group.memberBrokerIds().contains(id)) {
        List<Integer> others =
            group.memberBrokerIds().stream().filter(member -> member != id).toList();
        if (others.stream().filter(validBrokers::contains).count() * 2 <= others.size()) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Returns whether a missing broker can be rebuilt from the brokers whose directories are valid
   * now.
   */
  boolean canBeRebuilt(ClusterFile cluster, int id) throws IOException {
    Set<Integer> validBrokers = new TreeSet<>();
    for (BrokerEntry entry : cluster.brokers()) {
      if (inspect(cluster, entry.id()) instanceof DirectoryStatus.Valid) {
        validBrokers.add(entry.id());
      }
    }
    return canBeRebuilt(id, validBrokers);
  }

  /**
   * Returns whether the directory contains journals, all of which belong to the broker's groups.
   */
  boolean hasMatchingJournals(Path directory, int id) throws IOException {
    Set<String> expected =
        groups.stream()
            .filter(group -> group.memberBrokerIds().contains(id))
            .map(group -> group.id().toString())
            .collect(Collectors.toSet());
    List<String> actual =
        disk.list(directory.resolve("raft")).stream()
            .map(path -> path.getFileName().toString())
            .toList();
    return !actual.isEmpty() && expected.containsAll(actual);
  }
}
