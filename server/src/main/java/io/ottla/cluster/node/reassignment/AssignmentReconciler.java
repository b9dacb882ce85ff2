package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile.AssignmentState;
import io.ottla.cluster.directory.identity.PartialCopy;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import io.ottla.cluster.node.reassignment.ReassignmentContext.TopologySnapshot;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the local brokers of one cluster to match the assignments in {@link Topology}.
 * Not thread-safe.
 *
 * <p>Invariant: at most one copy of a broker's directory, which holds its votes and acknowledged
 * entries, takes part in Raft.
 *
 * <ul>
 *   <li>A directory is used only if both this node and the directory's assignment index match the
 *       topology.
 *   <li>The final copy pass is served only after the broker has stopped and that fact is durable.
 *       The broker restarts here only if a later topology has cancelled the reassignment.
 *   <li>A cancelled reassignment cannot be finished, so a single committed entry decides between
 *       the two directories.
 *   <li>A broker that is being rebuilt here is on standby, and its previous node leaves its
 *       directory untouched. Again, a single committed entry decides between the two.
 *   <li>A directory that has taken part in Raft is deleted only once the broker is in sync on
 *       another node. One that a recovery has fenced is quarantined instead.
 * </ul>
 */
final class AssignmentReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(AssignmentReconciler.class);

  private final ClusterIdentity cluster;
  private final Disk disk;
  private final BrokerDirectories directories;
  private final ReassignmentContext context;

  /** The broker directories that are being served to other nodes, by reassignment id. */
  private final Map<Long, OutgoingTransfer> transfers = new HashMap<>();

  private Set<Integer> running = Set.of();

  private record OutgoingTransfer(ReassignmentSource source, Runnable unregister) {}

  AssignmentReconciler(
      ClusterIdentity cluster,
      Disk disk,
      BrokerDirectories directories,
      ReassignmentContext context) {
    this.cluster = cluster;
    this.disk = disk;
    this.directories = directories;
    this.context = context;
  }

  /**
   * Runs one reconciliation pass. Returns true if nothing is left to do until the topology changes.
   */
  boolean reconcile(TopologySnapshot snapshot) throws IOException, InterruptedException {
    Topology topology = snapshot.topology();
    TopologySnapshot latest = context.latestSnapshot().orElse(snapshot);
    List<BrokerName> departed = departedBrokers(snapshot, latest.topology());
    // Skip directories that reflect a later entry, until the local view has caught up.
    List<BrokerName> brokers =
        snapshot.brokers().stream()
            .filter(name -> !topology.isPendingBootstrap(name) && !departed.contains(name))
            .filter(
                name -> !isAheadOfSnapshot(directories.assignmentState(name.broker()), snapshot))
            .toList();
    Set<Integer> previouslyInSync =
        running.stream().filter(context::isInSync).collect(Collectors.toSet());
    closeObsoleteTransfers(topology);
    Set<Integer> toRun = new TreeSet<>();
    for (BrokerName name : brokers) {
      if (isAuthoritative(name, topology)
          && !isHandingOver(name, topology)
          && !disk.exists(completedCopyPath(name, topology))) {
        toRun.add(name.broker());
      }
    }
    context.stopAllExcept(toRun);
    try {
      deleteDeparted(departed, latest.topology());
      for (BrokerName name : brokers) {
        if (topology.assignment(name).node() == context.localNode()
            && !toRun.contains(name.broker())
            && !isHandingOver(name, topology)) {
          acceptAssignment(name, topology);
          toRun.add(name.broker());
        }
      }
    } finally {
      running = toRun;
      context.startBrokers(
          toRun,
          standbyBrokers(toRun, topology),
          topology.assignmentsOf(cluster.clusterId(), snapshot.cluster().brokers().size()));
    }
    boolean isConverged = departed.isEmpty();
    isConverged &= new RecoveryBootstrap(disk, directories, context).runOnce(snapshot);
    for (BrokerName name : brokers) {
      Optional<Reassignment> reassignment = topology.reassignmentOf(name);
      if (topology.assignment(name).node() != context.localNode()) {
        isConverged &=
            topology.hostOf(name) == context.localNode() || removeDirectory(name, topology);
      } else if (reassignment.isPresent()) {
        serveFiles(reassignment.get(), previouslyInSync.contains(name.broker()));
      }
    }
    return new SplitBootstrap(disk, directories, context).runOnce(snapshot) && isConverged;
  }

  /** Returns the brokers that have irreversibly left this node in a view that is not persisted. */
  private List<BrokerName> departedBrokers(TopologySnapshot persisted, Topology latest) {
    return persisted.brokers().stream()
        .filter(name -> persisted.topology().hostOf(name) == context.localNode())
        .filter(name -> latest.hostOf(name) != context.localNode())
        .filter(name -> !isFencedByRecovery(name, latest))
        .filter(name ->
            latest.authoritativeAssignment(name).sinceIndex()
                > directories.assignmentState(name.broker()).sinceIndex())
        .toList();
  }

  /**
   * Frees the space that this node may need to persist its view. A restart would return to the
   * persisted view, so each directory is first renamed: no broker may start with a part of it.
   */
  private void deleteDeparted(List<BrokerName> departed, Topology latest) throws IOException {
    for (BrokerName name : departed) {
      BrokerAssignment assignment = latest.authoritativeAssignment(name);
      Path directory = directories.directory(name.broker());
      Path obsolete = PartialCopy.path(directory, assignment.sinceIndex());
      if (disk.exists(directory) && context.isInSyncAt(name, assignment)) {
        disk.rename(directory, obsolete);
      }
      if (disk.exists(obsolete)) {
        disk.forceDirectory(directory.getParent());
        disk.deleteTree(obsolete);
        logDeletion(name.broker(), assignment);
      }
    }
  }

  private void acceptAssignment(BrokerName name, Topology topology) throws IOException {
    int id = name.broker();
    if (isCancelledCopy(id, topology.authoritativeAssignment(name))) {
      retainCancelledCopy(id);
    }
    if (topology.rebuildOf(name).isPresent()) {
      CancelledCopies.resume(
          disk, directories.directory(id), topology.assignment(name).sinceIndex());
    }
    directories.acceptAssignment(
        id, topology.assignment(name).sinceIndex(), completedCopyPath(name, topology));
    LOG.info("broker assigned to this node: cluster={} broker={}", cluster.name(), id);
  }

  /**
   * Returns whether a local directory that is not in use stems from a cancelled rebuild, and the
   * rest of the cell is in sync. Its removal must not wait for a node that may never return.
   */
  private boolean isCancelledCopy(int id, BrokerAssignment authoritative) {
    return directories.assignmentState(id).sinceIndex() > authoritative.sinceIndex()
        && ClusterLayout.cellMembers(id).stream()
            .allMatch(member -> member == id || context.isInSync(member));
  }

  /** Turns the directory of a cancelled rebuild into one of the {@link CancelledCopies}. */
  private void retainCancelledCopy(int id) throws IOException {
    Path directory = directories.directory(id);
    if (disk.exists(directory)) {
      try {
        disk.rename(
            directory, PartialCopy.path(directory, directories.assignmentState(id).sinceIndex()));
      } catch (IOException e) {
        disk.deleteTree(directory); // Even a rename can fail on a full disk.
      }
      disk.forceDirectory(directory.getParent());
    }
  }

  private Set<Integer> standbyBrokers(Set<Integer> localBrokers, Topology topology) {
    return localBrokers.stream()
        .filter(id -> topology.rebuildOf(new BrokerName(cluster.clusterId(), id)).isPresent())
        .collect(Collectors.toSet());
  }

  private static boolean isAheadOfSnapshot(
      AssignmentState localAssignment, TopologySnapshot snapshot) {
    return Math.max(localAssignment.sinceIndex(), localAssignment.outgoingReassignment())
            > Math.max(0, snapshot.index())
        || snapshot.topology().reassignment(localAssignment.sinceIndex()).isPresent();
  }

  private boolean isAuthoritative(BrokerName name, Topology topology) {
    return topology
        .assignment(name)
        .equals(
            new BrokerAssignment(
                context.localNode(), directories.assignmentState(name.broker()).sinceIndex()));
  }

  private boolean isFencedByRecovery(BrokerName name, Topology topology) {
    return topology.isFencedByRecovery(
        name, directories.assignmentState(name.broker()).sinceIndex());
  }

  private boolean isHandingOver(BrokerName name, Topology topology) {
    return topology
        .reassignmentOf(name)
        .filter(reassignment ->
            reassignment.isHandingOver()
                || reassignment.id()
                    == directories.assignmentState(name.broker()).outgoingReassignment())
        .isPresent();
  }

  private Path completedCopyPath(BrokerName name, Topology topology) {
    return ReassignmentTarget.completedPath(
        directories.directory(name.broker()), topology.assignment(name).sinceIndex());
  }

  /**
   * Serves a broker's files to the target of its reassignment.
   *
   * @param wasInSync whether the broker was running and in sync before this pass. If not, its
   *     directory may be stale and must not be handed over
   */
  private void serveFiles(Reassignment reassignment, boolean wasInSync)
      throws IOException, InterruptedException {
    int id = reassignment.name().broker();
    ReassignmentSource source =
        transfers
            .computeIfAbsent(
                reassignment.id(),
                _ -> {
                  ReassignmentSource created =
                      new ReassignmentSource(disk, directories.directory(id));
                  return new OutgoingTransfer(created, context.serveFiles(reassignment, created));
                })
            .source();
    if (reassignment.isHandingOver() && wasInSync) {
      directories.markLeaving(id, reassignment.id());
      source.markStopped();
    } else if (reassignment.isHandingOver() && !source.isStopped()) {
      context.submit(new CancelReassignment(reassignment.id()));
    }
  }

  /** Stops serving files for reassignments that are not in this topology. */
  void closeObsoleteTransfers(Topology topology) {
    for (long id : List.copyOf(transfers.keySet())) {
      if (topology.reassignment(id).isEmpty()) {
        Objects.requireNonNull(transfers.remove(id)).unregister().run();
      }
    }
  }

  /**
   * Deletes or renames the directory of a broker that is assigned to another node. Returns whether
   * the directory is gone.
   */
  private boolean removeDirectory(BrokerName name, Topology topology) throws IOException {
    int id = name.broker();
    BrokerAssignment assignment = topology.authoritativeAssignment(name);
    Path directory = directories.directory(id);
    if (isFencedByRecovery(name, topology)) {
      directories.quarantine(id, "replaced");
    } else if (assignment.sinceIndex() == 0 && directories.assignmentState(id).sinceIndex() == 0) {
      // No reassignment explains the directory. A migration from a single server leaves it behind.
      directories.quarantine(id, "moved-to-node-" + assignment.node());
    } else if (context.isInSync(id) && disk.exists(directory)) {
      disk.deleteTree(directory);
      logDeletion(id, assignment);
    } else if (isCancelledCopy(id, assignment)) {
      retainCancelledCopy(id);
    }
    return !disk.exists(directory);
  }

  private void logDeletion(int id, BrokerAssignment assignment) {
    LOG.info(
        "deleted the directory of a reassigned broker: cluster={} broker={} node={}",
        cluster.name(),
        id,
        assignment.node());
  }
}
