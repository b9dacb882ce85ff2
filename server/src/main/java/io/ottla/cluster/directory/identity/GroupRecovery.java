package io.ottla.cluster.directory.identity;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.recovery.UncleanRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Runs an operator-initiated unclean recovery, which copies one member's replica of a group to all
 * other members. It is needed when too few members still have the data that they acknowledged. Not
 * thread-safe. The caller must hold the deployment lock.
 *
 * <h2>Crash safety</h2>
 *
 * The copies are first staged next to the replicas, and no replica changes until all copies are
 * complete. The remaining steps are then recorded in {@code recovery.json} and its redundant copy,
 * which are removed last. While either file exists, the cluster does not start and the next run
 * resumes the recovery. Replaced files are quarantined, not deleted.
 */
public final class GroupRecovery {
  private final BrokerStorage storage;
  private final DirectoryInspector inspector;
  private final DirectoryAdoption adoption;
  private final ClusterFile cluster;
  private final GroupSpec spec;
  private final PartitionScanner partitionScanner;

  /** Finds the data groups that a broker's partition directories belong to. */
  @FunctionalInterface
  public interface PartitionScanner {
    /**
     * Returns the data group of each partition directory, by its path relative to the broker's
     * directory.
     */
    Map<Path, Integer> scan(Path brokerDirectory) throws IOException;
  }

  /**
   * Creates a recovery for one group of the cluster.
   *
   * @param groups all groups of the cluster
   * @param spec the group to recover
   * @param partitionScanner maps partition directories to their groups
   */
  public GroupRecovery(
      BrokerStorage storage,
      ClusterFile cluster,
      List<GroupSpec> groups,
      GroupSpec spec,
      PartitionScanner partitionScanner) {
    this.storage = storage;
    this.inspector = new DirectoryInspector(storage.disk(), storage.dataDirectories(), groups);
    this.adoption = new DirectoryAdoption(storage, cluster, groups);
    this.cluster = DirectoryInspector.relocate(cluster, storage.dataDirectories());
    this.spec = spec;
    this.partitionScanner = partitionScanner;
  }

  /** Describes the cluster's unfinished recovery, or returns empty if there is none. */
  public static Optional<String> describeUnfinished(BrokerStorage storage, ClusterFile cluster)
      throws IOException {
    return readRecoveryFile(storage, cluster).map(GroupRecovery::describe);
  }

  /** Returns the number of the group with an unfinished recovery, or empty if there is none. */
  public static Optional<Integer> unfinishedGroup(BrokerStorage storage, ClusterFile cluster)
      throws IOException {
    return readRecoveryFile(storage, cluster).map(RecoveryFile::group);
  }

  private static Optional<RecoveryFile> readRecoveryFile(BrokerStorage storage, ClusterFile cluster)
      throws IOException {
    return RecoveryFile.find(
        storage.disk(), storage.dataDirectories(), cluster.identity().logDirectory());
  }

  private static String describe(RecoveryFile file) {
    return "the recovery of group %d from broker %d was started but not finished"
        .formatted(file.group(), file.sourceBroker());
  }

  /** Returns whether this group has an unfinished recovery from the given broker. */
  public boolean isInProgress(int sourceBroker) throws IOException {
    return readRecoveryFile(storage, cluster)
        .filter(file -> matches(file, sourceBroker))
        .isPresent();
  }

  private boolean matches(RecoveryFile file, int sourceBroker) {
    return file.group() == spec.number() && file.sourceBroker() == sourceBroker;
  }

  /** Returns the source of this group's unfinished recovery, or else its newest replica. */
  public int defaultSource() throws IOException {
    Optional<RecoveryFile> unfinished =
        readRecoveryFile(storage, cluster).filter(file -> file.group() == spec.number());
    return unfinished.isPresent() ? unfinished.get().sourceBroker() : inspect().newestBroker();
  }

  /** Returns whether the group is unable to elect a leader without a recovery. */
  public boolean isNeeded() throws IOException {
    return !inspect().canElectLeader();
  }

  /** Returns human-readable lines that describe each member's replica. */
  public List<String> report() throws IOException {
    return inspect().report();
  }

  private UncleanRecovery inspect() throws IOException {
    return UncleanRecovery.inspect(storage.disk(), spec, validDirectories());
  }

  /** Returns the members' valid broker directories, by broker id. */
  private Map<Integer, Path> validDirectories() throws IOException {
    Map<Integer, Path> directories = new TreeMap<>();
    for (int member : spec.memberBrokerIds()) {
      DirectoryStatus status = inspector.inspect(cluster, member);
      if (status instanceof DirectoryStatus.Valid) {
        directories.put(
            member, DirectoryInspector.brokerDirectory(status.dataDirectory(), cluster, member));
      }
    }
    return directories;
  }

  /** Returns why the group cannot be recovered from the given broker, or empty if it can. */
  public Optional<String> validate(int sourceBroker) throws IOException {
    Optional<RecoveryFile> inProgress = readRecoveryFile(storage, cluster);
    if (inProgress.isPresent()) {
      return matches(inProgress.get(), sourceBroker)
          ? Optional.empty()
          : inProgress.map(GroupRecovery::describe);
    }
    for (int member : spec.memberBrokerIds()) {
      DirectoryStatus status = inspector.inspect(cluster, member);
      if (!(status instanceof DirectoryStatus.Valid)
          && !(status instanceof DirectoryStatus.Missing)) {
        return Optional.of(
            "the directory of broker "
                + member
                + " is stale or cannot be identified: adopt it or move it elsewhere first");
      }
    }
    UncleanRecovery recovery = inspect();
    Optional<String> error = recovery.rejectionReason(sourceBroker);
    return error.isPresent() ? error : findCollision(recovery, sourceBroker);
  }

  private Optional<String> findCollision(UncleanRecovery recovery, int sourceBroker)
      throws IOException {
    for (Map.Entry<Integer, Path> entry : validDirectories().entrySet()) {
      Map<Path, Integer> groups = partitionScanner.scan(entry.getValue());
      for (Path incoming : recovery.incomingDirectories(sourceBroker)) {
        int group = groups.getOrDefault(incoming, spec.number());
        if (entry.getKey() != sourceBroker && group != spec.number()) {
          return Optional.of(
              "directory %s of broker %d belongs to group %d: move it elsewhere first"
                  .formatted(incoming, entry.getKey(), group));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns human-readable lines that describe what a recovery from the given broker could lose.
   */
  public List<String> describeDataLoss(int sourceBroker) throws IOException {
    // A directory that was adopted since the last start leaves a recovery pending.
    boolean mayBeStale = cluster.lastRecovery().isPending();
    List<String> lines = new ArrayList<>(inspect().describeDataLoss(sourceBroker, mayBeStale));
    if (spec.number() == METADATA_GROUP) {
      lines.add("Topic creations, configuration changes and deletions may be lost.");
      lines.add(
          "If the data groups still have events of a lost topic, the next start puts them in topic"
              + " quarantined-<id>-<name>. Consumers and producers may have to register again.");
    } else {
      lines.add("Any partition of this group may lose events, and a recent one all of them.");
      lines.add(
          "A transaction may be left partially applied if this group coordinated it or stores"
              + " some of its events.");
    }
    return lines;
  }

  private List<Path> partitionDirectories(Path brokerDirectory) throws IOException {
    List<Path> partitions = new ArrayList<>();
    partitionScanner
        .scan(brokerDirectory)
        .forEach((path, group) -> {
          if (group == spec.number()) {
            partitions.add(path);
          }
        });
    partitions.sort(null);
    return partitions;
  }

  /**
   * Recovers the group from the given broker, or resumes the unfinished recovery. The caller must
   * first check that {@link #validate} reports no error.
   */
  public void execute(int sourceBroker) throws IOException {
    Optional<RecoveryFile> inProgress = readRecoveryFile(storage, cluster);
    finish(inProgress.isPresent() ? inProgress.get() : begin(sourceBroker));
  }

  private RecoveryFile begin(int sourceBroker) throws IOException {
    adoption.beginRecovery(List.of(spec), storage.clock().millis());
    for (int member : spec.memberBrokerIds()) {
      if (inspector.inspect(cluster, member) instanceof DirectoryStatus.Missing) {
        adoption.recreate(member);
      }
    }
    Map<Integer, Path> brokerDirectories = brokerDirectories();
    UncleanRecovery recovery = UncleanRecovery.inspect(storage.disk(), spec, brokerDirectories);
    Map<Integer, List<Path>> partitions = new HashMap<>();
    for (Map.Entry<Integer, Path> entry : brokerDirectories.entrySet()) {
      partitions.put(entry.getKey(), partitionDirectories(entry.getValue()));
    }
    return new RecoveryFile(
        FormatVersion.CURRENT,
        spec.number(),
        sourceBroker,
        new Quarantine(storage.disk(), storage.clock())
            .nextSuffix(brokerDirectories.values(), "group-" + spec.number()),
        recovery.prepare(sourceBroker, partitions));
  }

  private Map<Integer, Path> brokerDirectories() throws IOException {
    Map<Integer, Path> brokerDirectories = new TreeMap<>();
    for (int member : spec.memberBrokerIds()) {
      Path dataDirectory = inspector.inspect(adoption.current(), member).dataDirectory();
      brokerDirectories.put(
          member, DirectoryInspector.brokerDirectory(dataDirectory, cluster, member));
    }
    return brokerDirectories;
  }

  private void finish(RecoveryFile file) throws IOException {
    file.write(
        storage.disk(),
        inspector.inspect(adoption.current(), file.sourceBroker()).dataDirectory(),
        cluster.identity().logDirectory());
    Map<Integer, Path> brokerDirectories = brokerDirectories();
    Map<Integer, Path> quarantinePaths = new HashMap<>();
    brokerDirectories.forEach((member, brokerDirectory) ->
        quarantinePaths.put(
            member,
            brokerDirectory.resolveSibling(
                brokerDirectory.getFileName() + file.quarantineSuffix())));
    file.swap().run(storage.disk(), spec, brokerDirectories, quarantinePaths);
    RecoveryFile.remove(
        storage.disk(), storage.dataDirectories(), cluster.identity().logDirectory());
  }
}
