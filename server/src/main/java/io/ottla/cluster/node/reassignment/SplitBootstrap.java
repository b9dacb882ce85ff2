package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.PartialCopy;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Split;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.reassignment.ReassignmentContext.TopologySnapshot;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.rebuild.ReplicaBootstrap;
import io.ottla.state.datagroup.SplitCheckpoints;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Creates the initial directories of the brokers that a split adds on this node. They are staged
 * like the copies of a reassignment, but consist of hard links to the parent broker's files. Runs
 * on the thread of the {@link AssignmentReconciler}.
 *
 * <p>Invariant: a broker is bootstrapped only if it has never run. A second bootstrap would discard
 * its votes and acknowledged entries.
 */
record SplitBootstrap(Disk disk, BrokerDirectories directories, ReassignmentContext context) {
  /**
   * Bootstraps the pending local brokers, and records that in the topology. Returns true if none
   * was pending.
   */
  boolean runOnce(TopologySnapshot snapshot) throws IOException, InterruptedException {
    Topology topology = snapshot.topology();
    Split split = topology.splitOf(snapshot.cluster().clusterId()).orElse(null);
    if (split == null) {
      return true;
    }
    List<Integer> pending =
        snapshot.brokers().stream()
            .filter(name ->
                topology.isPendingBootstrap(name)
                    && topology.assignment(name).node() == context.localNode())
            .map(BrokerName::broker)
            .filter(broker -> directories.assignmentState(broker).sinceIndex() < split.id())
            .toList();
    for (int broker : pending) {
      Path brokerDirectory = directories.directory(broker);
      if (!disk.exists(ReassignmentTarget.completedPath(brokerDirectory, split.id()))) {
        Path staging = PartialCopy.path(brokerDirectory, split.id());
        disk.deleteTree(staging);
        writeDirectory(snapshot.cluster(), broker, staging);
        disk.rename(staging, ReassignmentTarget.completedPath(brokerDirectory, split.id()));
      }
      disk.forceDirectory(brokerDirectory.getParent());
    }
    if (!pending.isEmpty()) {
      context.submit(new TopologyCommand.MarkBootstrapped(split.id(), pending));
    }
    return pending.isEmpty();
  }

  private void writeDirectory(ClusterIdentity cluster, int broker, Path directory)
      throws IOException {
    int parent = cluster.parentOf(broker);
    Map<GroupSpec, Checkpoint> initialCheckpoints = new LinkedHashMap<>();
    disk.createDirectoriesDurably(directory);
    FileLinker linker = new ChildLinker(cluster, broker);
    for (GroupSpec group : groupsOf(cluster, broker)) {
      int parentGroup = cluster.parentOf(group.number());
      initialCheckpoints.put(
          group,
          splitCheckpoints(cluster, broker, group)
              .bootstrapChild(
                  disk, linker, parentGroup, directories.directory(parent), group, directory));
    }
    ReplicaBootstrap.write(disk, directory, broker, initialCheckpoints);
  }

  private static List<GroupSpec> groupsOf(ClusterIdentity cluster, int broker) {
    return ClusterLayout.groups(cluster).stream()
        .filter(group -> group.memberBrokerIds().contains(broker))
        .toList();
  }

  private SplitCheckpoints splitCheckpoints(ClusterIdentity cluster, int broker, GroupSpec group)
      throws IOException {
    return context.splitCheckpoints(
        cluster.parentOf(broker), cluster.parentOf(group.number()), cluster.dataGroupCount());
  }

  /**
   * Links the files of a new broker. Without hard links, it copies nothing unless all segments fit
   * above the disk reserve, because a failed bootstrap starts over.
   */
  private final class ChildLinker implements FileLinker {
    private final ClusterIdentity cluster;
    private final int broker;
    private boolean isCopying;

    ChildLinker(ClusterIdentity cluster, int broker) {
      this.cluster = cluster;
      this.broker = broker;
    }

    @Override
    public void link(Path existing, Path link) throws IOException {
      if (!isCopying) {
        if (disk.tryHardLink(existing, link)) {
          return;
        }
        context.copies().requireSpace(disk.space(link.getParent()), totalBytes());
        isCopying = true;
      }
      context.copies().linker(disk).link(existing, link);
    }

    private long totalBytes() throws IOException {
      long totalBytes = 0;
      for (GroupSpec group : groupsOf(cluster, broker)) {
        totalBytes += splitCheckpoints(cluster, broker, group).childSizeBytes(group.number());
      }
      return totalBytes;
    }
  }
}
