package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerStorage;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ReadResult;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.DirectoryAdoption;
import io.ottla.cluster.directory.identity.GroupRecovery;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.layout.DeploymentLock;
import io.ottla.cluster.runtime.cluster.ClusterClock;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClockExchange;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.datagroup.PartitionDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Offline disaster recovery for the data directories of a stopped server. It can report their
 * contents, force a broker to adopt a directory that startup would reject, and replace all replicas
 * of a group with one of them. Not thread-safe. The directories stay locked until it is closed.
 */
public final class OfflineRecovery implements AutoCloseable {
  private final DeploymentLock lock;
  private final List<Path> dataDirectories;
  private final Disk disk;
  private final InstantSource wallClock;
  private final ClusterFiles files;

  private OfflineRecovery(
      DeploymentLock lock, List<Path> dataDirectories, Disk disk, InstantSource wallClock) {
    this.lock = lock;
    this.dataDirectories = dataDirectories;
    this.disk = disk;
    this.wallClock = wallClock;
    this.files = new ClusterFiles(disk, dataDirectories);
  }

  /**
   * Locks the data directories, without modifying their contents.
   *
   * @throws IOException if a directory is missing, is in use by a server, or has an unsupported
   *     format
   */
  public static OfflineRecovery open(List<Path> dataDirectories, Disk disk, InstantSource clock)
      throws IOException {
    List<Path> realPaths = new ArrayList<>();
    for (Path directory : dataDirectories) {
      realPaths.add(directory.toRealPath());
    }
    DeploymentFiles.requireSupported(disk, realPaths);
    return new OfflineRecovery(DeploymentLock.acquire(realPaths), realPaths, disk, clock);
  }

  /** Returns human-readable lines that describe each cluster and its broker directories. */
  public List<String> report() throws IOException {
    List<String> lines = new ArrayList<>();
    for (String logDirectory : files.search()) {
      switch (files.read(logDirectory)) {
        case ReadResult.Damaged(String reason) ->
            lines.add("log_directory " + logDirectory + " is damaged: " + reason);
        case ReadResult.Intact(ClusterFile file) -> {
          lines.add("cluster " + file.identity().name() + " in log_directory " + logDirectory);
          lines.addAll(adoption(file).report());
          describeUnfinished(file).ifPresent(lines::add);
        }
      }
    }
    return lines;
  }

  private Optional<String> describeUnfinished(ClusterFile file) {
    try {
      return GroupRecovery.describeUnfinished(storage(file), file)
          .map(description -> "  " + description + ": run it again with --execute");
    } catch (IOException e) {
      return Optional.of("  a recovery is unfinished, and its files cannot be read: " + e);
    }
  }

  /**
   * Makes a broker adopt a directory.
   *
   * @param logDirectory the log directory of the cluster
   * @param directory the absolute path of the directory to adopt
   * @param execute false for a dry run
   * @return the lines to print
   * @throws ServiceException if the directory cannot be adopted
   */
  public List<String> adopt(String logDirectory, int brokerId, Path directory, boolean execute)
      throws IOException {
    if (!(files.read(logDirectory) instanceof ReadResult.Intact(ClusterFile file))) {
      throw new ServiceException(
          ErrorCode.CLUSTER_NOT_FOUND, "no intact cluster found in " + logDirectory);
    }
    DirectoryAdoption adoption = adoption(file);
    Path realPath = directory.toRealPath();
    Optional<String> error = adoption.validate(brokerId, realPath);
    if (error.isPresent()) {
      throw new ServiceException(ErrorCode.BROKER_FAILED, error.get());
    }
    List<String> lines = new ArrayList<>();
    lines.add(realPath + " becomes the directory of broker " + brokerId + ".");
    lines.add(
        "Its contents are then treated as everything that this broker has acknowledged. Events"
            + " acknowledged later are lost unless another intact broker has them.");
    if (execute) {
      // In a multi-node deployment, the other nodes still have the metadata.
      if (!isMultiNode()) {
        adoption.beginRecovery(ClusterLayout.groups(file.identity()), wallClock.millis());
      }
      adoption.adopt(brokerId, realPath);
      lines.add("Done.");
    } else {
      lines.add("Nothing was changed. Run again with --execute to apply.");
    }
    return lines;
  }

  /**
   * Replaces all replicas of a group with that of one broker, and reports the events that are lost.
   *
   * @param cluster the name of the cluster
   * @param source that broker, or empty for the one with the newest replica
   * @param execute false for a dry run
   * @return the lines to print
   * @throws ServiceException if the group cannot be recovered
   */
  public List<String> recoverGroup(String cluster, int group, OptionalInt source, boolean execute)
      throws IOException {
    ClusterFile file = findRecoverable(cluster);
    if (group < 0 || group >= ClusterLayout.groups(file.identity()).size()) {
      throw new ServiceException(ErrorCode.BROKER_FAILED, "group " + group + " does not exist");
    }
    return withSummary(recoverOne(file, group, source, execute), execute);
  }

  /**
   * Recovers, one at a time, all groups that could not elect a leader at the next startup. An
   * unfinished recovery is completed first, because the other groups cannot be assessed until then.
   * May be called again after an interruption.
   *
   * @param source the broker whose replicas are kept, or empty for the newest of each group
   * @param execute false for a dry run
   * @return the lines to print
   * @throws ServiceException if a group needs recovery but cannot be recovered. That does not
   *     prevent the recovery of the other groups
   */
  public List<String> recoverAllGroups(String cluster, OptionalInt source, boolean execute)
      throws IOException {
    ClusterFile file = findRecoverable(cluster);
    List<String> lines = new ArrayList<>();
    Optional<Integer> unfinishedGroup = GroupRecovery.unfinishedGroup(storage(file), file);
    if (unfinishedGroup.isPresent()) {
      lines.addAll(recoverOne(file, unfinishedGroup.get(), source, execute));
      if (!execute) {
        return withSummary(lines, execute);
      }
    }
    boolean allRecoverable = true;
    for (GroupSpec group : ClusterLayout.groups(file.identity())) {
      try {
        lines.addAll(recoverIfNeeded(cluster, group.number(), source, execute));
      } catch (ServiceException e) {
        allRecoverable = false;
        lines.addAll(e.error().detail().lines().toList());
        lines.add("  This group is left unchanged.");
      }
    }
    if (!allRecoverable) {
      throw new ServiceException(
          ErrorCode.BROKER_FAILED, "not all groups can be recovered\n" + String.join("\n", lines));
    }
    return withSummary(lines, execute);
  }

  private List<String> recoverIfNeeded(
      String cluster, int group, OptionalInt source, boolean execute) throws IOException {
    try {
      // Reread the file, because each recovery may change it.
      ClusterFile file =
          find(cluster)
              .orElseThrow(() -> new IOException("cluster " + cluster + " no longer exists"));
      return recovery(file, group).isNeeded()
          ? recoverOne(file, group, source, execute)
          : List.of(
              title(file, group)
                  + ": no recovery needed, a leader will be elected at the next startup");
    } catch (IOException e) {
      throw new IOException(
          "group "
              + group
              + ": "
              + e.getMessage()
              + " (the preceding groups need no further recovery)",
          e);
    }
  }

  /** Recovers one group, and returns its report without the final summary line. */
  private List<String> recoverOne(ClusterFile file, int group, OptionalInt source, boolean execute)
      throws IOException {
    GroupRecovery recovery = recovery(file, group);
    int sourceBroker = source.isPresent() ? source.getAsInt() : recovery.defaultSource();
    List<String> lines = new ArrayList<>();
    lines.add(title(file, group));
    lines.addAll(recovery.report());
    Optional<String> error = recovery.validate(sourceBroker);
    if (error.isPresent()) {
      lines.add(error.get());
      throw new ServiceException(ErrorCode.BROKER_FAILED, String.join("\n", lines));
    }
    lines.addAll(
        recovery.isInProgress(sourceBroker)
            ? List.of("This recovery was already started and only needs to be completed.")
            : recovery.describeDataLoss(sourceBroker));
    if (execute) {
      recovery.execute(sourceBroker);
    }
    return lines;
  }

  private static List<String> withSummary(List<String> lines, boolean executed) {
    List<String> output = new ArrayList<>(lines);
    output.add(
        executed
            ? "Done. The previous data is quarantined next to each broker directory."
            : "Nothing was changed. Run again with --execute to apply.");
    return output;
  }

  private GroupRecovery recovery(ClusterFile file, int group) {
    List<GroupSpec> groups = ClusterLayout.groups(file.identity());
    return new GroupRecovery(
        storage(file),
        file,
        groups,
        groups.get(group),
        broker -> PartitionDirectories.readGroups(disk, broker));
  }

  private static String title(ClusterFile file, int group) {
    return "group " + group + " of cluster " + file.identity().name();
  }

  private boolean isMultiNode() throws IOException {
    return new NodeFiles(disk, dataDirectories.getFirst())
        .read()
        .filter(NodeFile::hasDeployment)
        .isPresent();
  }

  /**
   * Rejects a multi-node deployment, whose remote replicas would diverge from the recovered ones.
   */
  private ClusterFile findRecoverable(String cluster) throws IOException {
    Optional<ClusterFile> file = find(cluster);
    if (file.isEmpty()) {
      throw new ServiceException(ErrorCode.CLUSTER_NOT_FOUND, "no intact cluster named " + cluster);
    }
    if (isMultiNode()) {
      throw new ServiceException(
          ErrorCode.BROKER_FAILED,
          "these directories belong to a multi-node deployment, which is recovered while it runs:"
              + " start this node, and see ./ottla node recover-cells --help");
    }
    return file.get();
  }

  private Optional<ClusterFile> find(String cluster) throws IOException {
    for (String logDirectory : files.search()) {
      if (files.read(logDirectory) instanceof ReadResult.Intact(ClusterFile file)
          && file.identity().name().equals(cluster)) {
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  private BrokerStorage storage(ClusterFile file) {
    ClusterClock clock =
        ClusterClock.open(
            file.identity(),
            disk,
            file.mainDirectory(dataDirectories),
            wallClock,
            new GuardedClockExchange());
    return new BrokerStorage(disk, clock.clock(), dataDirectories);
  }

  private DirectoryAdoption adoption(ClusterFile file) {
    return new DirectoryAdoption(storage(file), file, ClusterLayout.groups(file.identity()));
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
