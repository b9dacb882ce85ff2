package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Split;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.cluster.reassignment.ReassignmentContext.AgreedHomes;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.rebuild.ReplicaBootstrap;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.SplitCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes the first directories of the brokers that a split brings to this node. They arrive as the
 * copies of moves do, but consist of links to their parents' files. Used by the {@link
 * AssignmentReconciler}'s thread.
 *
 * <p>Always true: a broker gets a seed only while it has never run. A second one would make it
 * forget its votes and acks.
 */
record SplitBootstrap(Disk disk, BrokerDirectories homes, ReassignmentContext host) {
  /** Seeds the brokers that are due, and has that noted. Returns whether there were none. */
  boolean step(AgreedHomes agreed) throws IOException, InterruptedException {
    Topology topology = agreed.topology();
    Split split = topology.splitOf(agreed.cluster().clusterId()).orElse(null);
    if (split == null) {
      return true;
    }
    List<Integer> due =
        agreed.brokers().stream()
            .filter(name -> topology.isUnseeded(name) && topology.home(name).node() == host.node())
            .map(BrokerName::broker)
            .filter(broker -> homes.stay(broker).since() < split.id())
            .toList();
    for (int broker : due) {
      Path place = homes.directory(broker);
      if (!disk.exists(ReassignmentTarget.arrived(place, split.id()))) {
        Path arriving = ReassignmentTarget.arriving(place, split.id());
        disk.deleteTree(arriving);
        write(agreed.cluster(), broker, arriving);
        disk.rename(arriving, ReassignmentTarget.arrived(place, split.id()));
      }
      disk.forceDirectory(place.getParent());
    }
    if (!due.isEmpty()) {
      host.submit(new TopologyCommand.NoteSeeds(split.id(), due));
    }
    return due.isEmpty();
  }

  private void write(ClusterIdentity cluster, int broker, Path directory) throws IOException {
    int parent = cluster.parentOf(broker);
    Map<GroupSpec, Checkpoint> first = new LinkedHashMap<>();
    disk.createDirectoriesDurably(directory);
    for (GroupSpec group : ClusterLayout.groups(cluster)) {
      if (group.memberBrokerIds().contains(broker)) {
        int parentGroup = cluster.parentOf(group.number());
        SplitCheckpoints seeds = host.seeds(parent, parentGroup, cluster.dataGroupCount());
        first.put(
            group,
            seeds.bootstrapChild(disk, parentGroup, homes.directory(parent), group, directory));
      }
    }
    ReplicaBootstrap.write(disk, directory, broker, first);
  }
}
