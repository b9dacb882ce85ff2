package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A cluster that no process has open, and whose brokers all have their current directories.
 * Immutable.
 *
 * @param directory the directory with the cluster's own files
 * @param brokers the directory of each broker, with broker k as element k - 1
 */
public record IntactCluster(ClusterIdentity identity, Path directory, List<Path> brokers) {
  public IntactCluster {
    brokers = List.copyOf(brokers);
  }

  /**
   * Looks for the brokers' directories, and changes nothing.
   *
   * @param groups all groups of the cluster
   * @throws IOException if a broker does not have its current directory, or if a recovery is not
   *     finished; the message says what to do
   */
  public static IntactCluster of(
      Disk disk, List<Path> dataDirectories, ClusterFile file, List<GroupSpec> groups)
      throws IOException {
    ClusterIdentity identity = file.identity();
    if (RecoveryFile.find(disk, dataDirectories, identity.logDirectory()).isPresent()) {
      throw new IOException(
          "a recovery of cluster " + identity.name() + " is not finished: see ./ottla recover");
    }
    if (file.lastRecovery().isPending()) {
      throw new IOException(
          "cluster %s was recovered by hand: start this server alone until it is ready"
              .formatted(identity.name()));
    }
    ClusterFile current = DirectoryInspector.moved(file, dataDirectories);
    DirectoryInspector inspector = new DirectoryInspector(disk, dataDirectories, groups);
    List<Path> brokers = new ArrayList<>();
    for (ClusterFile.Home home : current.brokers()) {
      DirectoryStatus found = inspector.find(current, home.id());
      Path place = DirectoryInspector.place(found.dataDirectory(), current, home.id());
      if (!(found instanceof DirectoryStatus.Own)) {
        throw new IOException(
            "broker %d of cluster %s is not whole, as %s: start this server alone until it is ready;"
                    .formatted(home.id(), identity.name(), found.describe(place.toString()))
                + " if it was one of several nodes, put its node.json back");
      }
      brokers.add(place);
    }
    return new IntactCluster(identity, current.mainDirectory(dataDirectories), brokers);
  }
}
