package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ClusterCopies;
import io.ottla.cluster.directory.identity.DirectoryAdoption;
import io.ottla.cluster.directory.identity.GroupRecovery;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.layout.DeploymentLock;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.PartitionDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The last resort for data directories that no server has open. It reports their contents. It can
 * assign a directory to a broker where no start would do so. It can also replace all replicas of a
 * group by one of them. One owner, who releases the directories by closing this object.
 */
public final class RecoverDeployment implements AutoCloseable {
  private final DeploymentLock lock;
  private final List<Path> dataDirectories;
  private final Disk disk;
  private final InstantSource wallClock;
  private final ClusterFiles files;

  private RecoverDeployment(
      DeploymentLock lock, List<Path> dataDirectories, Disk disk, InstantSource wallClock) {
    this.lock = lock;
    this.dataDirectories = dataDirectories;
    this.disk = disk;
    this.wallClock = wallClock;
    this.files = new ClusterFiles(disk, dataDirectories);
  }

  /**
   * Locks the data directories and changes nothing else.
   *
   * @throws IOException when a directory is missing or a server has it open
   */
  public static RecoverDeployment open(List<Path> dataDirectories, Disk disk, InstantSource clock)
      throws IOException {
    List<Path> real = new ArrayList<>();
    for (Path directory : dataDirectories) {
      real.add(directory.toRealPath());
    }
    return new RecoverDeployment(DeploymentLock.acquire(real), real, disk, clock);
  }

  /**
   * Returns lines for a person about every cluster in the data directories and its brokers'
   * directories.
   */
  public List<String> report() throws IOException {
    List<String> lines = new ArrayList<>();
    for (String logDirectory : files.search()) {
      switch (files.read(logDirectory)) {
        case ClusterCopies.Damaged(String reason) ->
            lines.add("log_directory " + logDirectory + " is damaged: " + reason);
        case ClusterCopies.Whole(ClusterFile file) -> {
          lines.add("cluster " + file.identity().name() + " in log_directory " + logDirectory);
          lines.addAll(adoption(file).report());
          unfinished(file).ifPresent(lines::add);
        }
      }
    }
    return lines;
  }

  private Optional<String> unfinished(ClusterFile file) {
    try {
      return GroupRecovery.unfinished(storage(file), file)
          .map(what -> "  " + what + ": run it again with --execute");
    } catch (IOException e) {
      return Optional.of("  a recovery was begun, and its files cannot be read: " + e);
    }
  }

  /**
   * Describes the adoption of a directory by a broker, and carries it out if {@code execute} is
   * true.
   *
   * @param logDirectory the log directory of the cluster
   * @param directory the absolute path of the directory
   * @return lines for a person, or a refusal with the reason why the adoption is impossible
   */
  public ServiceResult<List<String>> adopt(
      String logDirectory, int brokerId, Path directory, boolean execute) throws IOException {
    if (!(files.read(logDirectory) instanceof ClusterCopies.Whole(ClusterFile file))) {
      return ServiceResult.rejected(
          ErrorCode.CLUSTER_NOT_FOUND, "there is no whole cluster in " + logDirectory);
    }
    DirectoryAdoption adoption = adoption(file);
    Path real = directory.toRealPath();
    Optional<String> objection = adoption.objection(brokerId, real);
    if (objection.isPresent()) {
      return ServiceResult.rejected(ErrorCode.BROKER_FAILED, objection.get());
    }
    List<String> lines = new ArrayList<>();
    lines.add(real + " becomes the directory of broker " + brokerId + ".");
    lines.add(
        "What it holds counts from then on as all that this broker has acked; events that were"
            + " acked later, and are on no other broker that is whole, are given up.");
    if (execute) {
      if (!isOneOfSeveral()) { // else the other nodes have the metadata
        adoption.beginRecovery();
      }
      adoption.adopt(brokerId, real);
      lines.add("Done.");
    } else {
      lines.add("Nothing was changed; with --execute it is done.");
    }
    return ServiceResult.ok(lines);
  }

  /**
   * Describes the events that are lost if one broker's replica of a group replaces all others.
   * Carries this out if {@code execute} is true.
   *
   * @param cluster the name of the cluster
   * @return lines for a person, or a refusal with the reason why the recovery is impossible
   */
  public ServiceResult<List<String>> recoverGroup(
      String cluster, int group, int from, boolean execute) throws IOException {
    Optional<ClusterFile> found = find(cluster);
    if (found.isEmpty()) {
      return noCluster(cluster);
    }
    if (isOneOfSeveral()) {
      return notAlone();
    }
    if (group < 0 || group >= ClusterLayout.groups(found.get().identity()).size()) {
      return ServiceResult.rejected(ErrorCode.BROKER_FAILED, "there is no group " + group);
    }
    return recoverOne(found.get(), group, from, execute).then(lines -> ended(lines, execute));
  }

  /**
   * Recovers, one after the other, all groups for which the next start would find no leader. With
   * several cells, it looks only at the broker's cell. A recovery that was begun is finished first,
   * since the other groups cannot be judged before. After an interruption, this method may be
   * called again.
   *
   * @return lines for a person, or a refusal if some group needs a recovery that is impossible. The
   *     other groups are then still recovered if {@code execute} is true
   */
  public ServiceResult<List<String>> recoverAllGroups(String cluster, int from, boolean execute)
      throws IOException {
    Optional<ClusterFile> found = find(cluster);
    if (found.isEmpty()) {
      return noCluster(cluster);
    }
    if (isOneOfSeveral()) {
      return notAlone();
    }
    List<String> lines = new ArrayList<>();
    Optional<Integer> begun = GroupRecovery.begunGroup(storage(found.get()), found.get());
    if (begun.isPresent()) {
      ServiceResult<List<String>> answer = recoverOne(found.get(), begun.get(), from, execute);
      if (!(answer instanceof ServiceResult.Ok<List<String>>(List<String> done)) || !execute) {
        return answer.then(shown -> ended(shown, execute));
      }
      lines.addAll(done);
    }
    boolean allCan = true;
    for (GroupSpec group : groupsAround(found.get().identity(), from)) {
      switch (recoverIfNeeded(cluster, group.number(), from, execute)) {
        case ServiceResult.Ok<List<String>>(List<String> done) -> lines.addAll(done);
        case ServiceResult.Rejected<List<String>>(ServiceError refusal) -> {
          allCan = false;
          lines.addAll(refusal.detail().lines().toList());
          lines.add("  It is left as it is.");
        }
      }
    }
    return allCan
        ? ended(lines, execute)
        : ServiceResult.rejected(
            ErrorCode.BROKER_FAILED, "not all groups\n" + String.join("\n", lines));
  }

  /**
   * Describes how one of several nodes becomes a server that is alone, and carries it out if {@code
   * execute} is true. After an interruption, this method may be called again.
   *
   * @return lines for a person, or a refusal if the directories belong to no such node
   */
  public ServiceResult<List<String>> leaveNodes(boolean execute) throws IOException {
    Path first = dataDirectories.getFirst();
    NodeFiles nodeFiles = new NodeFiles(disk, first);
    Optional<NodeFile> node = nodeFiles.read().filter(NodeFile::hasDeployment);
    if (node.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.BROKER_FAILED, first + " does not belong to one of several nodes");
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s belongs to node %d of %d.".formatted(first, node.get().id(), node.get().ids().size()));
    lines.add(
        "It becomes that of a server which is alone, and which starts without --peer and --join."
            + " Never start the other nodes again with their data.");
    lines.add(
        "Each cell of each cluster needs --all-groups, too, so that this node's data become all"
            + " replicas.");
    if (execute) {
      Path left = first.resolve(".left-" + wallClock.millis());
      disk.createDirectories(left);
      nodeFiles.moveTo(left);
      lines.add("Done. What the nodes had agreed on is in " + left + ".");
    } else {
      lines.add("Nothing was changed; with --execute it is done.");
    }
    return ServiceResult.ok(lines);
  }

  private static List<GroupSpec> groupsAround(ClusterIdentity cluster, int broker) {
    List<GroupSpec> all = ClusterLayout.groups(cluster);
    List<GroupSpec> own =
        all.stream().filter(group -> group.memberBrokerIds().contains(broker)).toList();
    return cluster.usesCells() && !own.isEmpty() ? own : all;
  }

  private ServiceResult<List<String>> recoverIfNeeded(
      String cluster, int group, int from, boolean execute) throws IOException {
    try {
      // Reads the file again, as each recovery may have changed it.
      ClusterFile file =
          find(cluster).orElseThrow(() -> new IOException("cluster " + cluster + " is gone"));
      return recovery(file, group).isNeeded()
          ? recoverOne(file, group, from, execute)
          : ServiceResult.ok(
              List.of(title(file, group) + ": the next start finds a leader by itself"));
    } catch (IOException e) {
      throw new IOException(
          "group " + group + ": " + e.getMessage() + " (those before it need nothing any more)", e);
    }
  }

  /** Returns the lines of one group, without the closing line. */
  private ServiceResult<List<String>> recoverOne(
      ClusterFile file, int group, int from, boolean execute) throws IOException {
    GroupRecovery recovery = recovery(file, group);
    List<String> lines = new ArrayList<>();
    lines.add(title(file, group));
    lines.addAll(recovery.report());
    Optional<String> objection = recovery.objection(from);
    if (objection.isPresent()) {
      lines.add(objection.get());
      return ServiceResult.rejected(ErrorCode.BROKER_FAILED, String.join("\n", lines));
    }
    lines.addAll(
        recovery.isBegun(from)
            ? List.of("It was begun, and has only to be finished.")
            : recovery.givenUp(from));
    if (execute) {
      recovery.execute(from);
    }
    return ServiceResult.ok(lines);
  }

  private static ServiceResult<List<String>> ended(List<String> lines, boolean executed) {
    List<String> all = new ArrayList<>(lines);
    all.add(
        executed
            ? "Done. What was there before is set aside beside each broker's directory."
            : "Nothing was changed; with --execute it is done.");
    return ServiceResult.ok(all);
  }

  private GroupRecovery recovery(ClusterFile file, int group) {
    List<GroupSpec> groups = ClusterLayout.groups(file.identity());
    return new GroupRecovery(
        storage(file),
        file,
        groups,
        groups.get(group),
        broker -> PartitionDirectories.readOwners(disk, broker));
  }

  private static String title(ClusterFile file, int group) {
    return "group " + group + " of cluster " + file.identity().name();
  }

  private boolean isOneOfSeveral() throws IOException {
    return new NodeFiles(disk, dataDirectories.getFirst())
        .read()
        .filter(NodeFile::hasDeployment)
        .isPresent();
  }

  /** The replicas of the other nodes would stay as they are, and differ from the recovered ones. */
  private static ServiceResult<List<String>> notAlone() {
    return ServiceResult.rejected(
        ErrorCode.BROKER_FAILED,
        "these directories belong to one of several nodes, and a recovery cannot reach the others:"
            + " if they are lost for good, --standalone has to come first");
  }

  private static ServiceResult<List<String>> noCluster(String cluster) {
    return ServiceResult.rejected(
        ErrorCode.CLUSTER_NOT_FOUND, "there is no whole cluster " + cluster);
  }

  private Optional<ClusterFile> find(String cluster) throws IOException {
    for (String logDirectory : files.search()) {
      if (files.read(logDirectory) instanceof ClusterCopies.Whole(ClusterFile file)
          && file.identity().name().equals(cluster)) {
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  private BrokerDirectories.Storage storage(ClusterFile file) {
    ClusterClock clock =
        ClusterClock.open(
            file.identity().name(), disk, file.mainDirectory(dataDirectories), wallClock);
    return new BrokerDirectories.Storage(disk, clock.clock(), dataDirectories);
  }

  private DirectoryAdoption adoption(ClusterFile file) {
    return new DirectoryAdoption(storage(file), file, ClusterLayout.groups(file.identity()));
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
