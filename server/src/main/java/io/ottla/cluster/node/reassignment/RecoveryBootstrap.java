package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.PartialCopy;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.CellRecovery;
import io.ottla.cluster.node.placement.TopologyCommand.MarkBootstrapped;
import io.ottla.cluster.node.placement.TopologyCommand.RecoverCell;
import io.ottla.cluster.node.reassignment.ReassignmentContext.TopologySnapshot;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.rebuild.ReplicaBootstrap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Creates the directory with the empty replicas of a {@link CellRecovery} on this node. It is
 * staged like the copy of a reassignment. Runs on the thread of the {@link AssignmentReconciler}.
 */
record RecoveryBootstrap(Disk disk, BrokerDirectories directories, ReassignmentContext context) {
  /**
   * Bootstraps the pending local brokers, and records that in the topology. Returns true if none
   * was pending.
   */
  boolean runOnce(TopologySnapshot snapshot) throws IOException, InterruptedException {
    boolean isConverged = true;
    for (BrokerName name : snapshot.brokers()) {
      Optional<CellRecovery> pending = snapshot.topology().pendingRecoveryOf(name);
      if (pending.isPresent() && pending.get().command().to() == context.localNode()) {
        writeDirectory(pending.get(), ClusterLayout.groups(snapshot.cluster()));
        context.submit(new MarkBootstrapped(pending.get().id(), List.of(name.broker())));
        isConverged = false;
      }
    }
    return isConverged;
  }

  private void writeDirectory(CellRecovery recovery, List<GroupSpec> allGroups) throws IOException {
    RecoverCell command = recovery.command();
    int broker = command.name().broker();
    Path brokerDirectory = directories.directory(broker);
    Path completed = ReassignmentTarget.completedPath(brokerDirectory, recovery.id());
    if (!disk.exists(completed)) {
      Path staging = PartialCopy.path(brokerDirectory, recovery.id());
      disk.deleteTree(staging);
      disk.createDirectoriesDurably(staging);
      List<GroupSpec> groups = command.groups().stream().map(allGroups::get).toList();
      ReplicaBootstrap.writeEmpty(disk, staging, broker, groups, command.term());
      disk.rename(staging, completed);
    }
    disk.forceDirectory(brokerDirectory.getParent());
  }
}
