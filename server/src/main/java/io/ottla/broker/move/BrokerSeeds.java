package io.ottla.broker.move;

import io.ottla.broker.identity.BrokerHomes;
import io.ottla.broker.layout.ClusterLayout;
import io.ottla.broker.move.MoveHost.AgreedHomes;
import io.ottla.broker.place.BrokerName;
import io.ottla.broker.place.Split;
import io.ottla.broker.place.Topology;
import io.ottla.broker.place.TopologyChange;
import io.ottla.broker.store.StoreSeeds;
import io.ottla.disk.Disk;
import io.ottla.metadata.ClusterIdentity;
import io.ottla.replication.group.Checkpoint;
import io.ottla.replication.group.GroupSpec;
import io.ottla.replication.rebuild.ReplicaSeeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes the first directories of the brokers that a split brings to this node. They arrive as the
 * copies of moves do, but consist of links to their parents' files. Used by the {@link
 * HomeKeeper}'s thread.
 *
 * <p>Always true: a broker gets a seed only while it has never run. A second one would make it
 * forget its votes and acks.
 */
record BrokerSeeds(Disk disk, BrokerHomes homes, MoveHost host) {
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
      if (!disk.exists(MoveTarget.arrived(place, split.id()))) {
        Path arriving = MoveTarget.arriving(place, split.id());
        disk.deleteTree(arriving);
        write(agreed.cluster(), broker, arriving);
        disk.rename(arriving, MoveTarget.arrived(place, split.id()));
      }
      disk.forceDirectory(place.getParent());
    }
    if (!due.isEmpty()) {
      host.submit(new TopologyChange.NoteSeeds(split.id(), due));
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
        StoreSeeds seeds = host.seeds(parent, parentGroup, cluster.dataGroups());
        first.put(group, seeds.plant(disk, parentGroup, homes.directory(parent), group, directory));
      }
    }
    ReplicaSeeds.write(disk, directory, broker, first);
  }
}
