package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A stopped cluster in which every broker has a valid directory. Immutable.
 *
 * @param directory the directory that contains the cluster-wide files
 * @param brokers the broker directories, with broker k at index k - 1
 */
public record IntactCluster(ClusterIdentity identity, Path directory, List<Path> brokers) {
  public IntactCluster {
    brokers = List.copyOf(brokers);
  }

  /**
   * Locates and validates the broker directories without modifying them.
   *
   * @param groups all groups of the cluster
   * @throws IOException if a broker has no valid directory or a recovery is unfinished; the message
   *     describes the remedy
   */
  public static IntactCluster inspect(
      Disk disk, List<Path> dataDirectories, ClusterFile file, List<GroupSpec> groups)
      throws IOException {
    ClusterIdentity identity = file.identity();
    if (RecoveryFile.find(disk, dataDirectories, identity.logDirectory()).isPresent()) {
      throw new IOException(
          "a recovery of cluster " + identity.name() + " is not finished: see ./ottla recover");
    }
    if (file.lastRecovery().isPending()) {
      throw new IOException(
          ("cluster %s has a pending unclean recovery: run this server standalone until it is"
                  + " ready")
              .formatted(identity.name()));
    }
    ClusterFile current = DirectoryInspector.relocate(file, dataDirectories);
    DirectoryInspector inspector = new DirectoryInspector(disk, dataDirectories, groups);
    List<Path> brokers = new ArrayList<>();
    for (ClusterFile.BrokerEntry entry : current.brokers()) {
      DirectoryStatus status = inspector.inspect(current, entry.id());
      Path brokerDirectory =
          DirectoryInspector.brokerDirectory(status.dataDirectory(), current, entry.id());
      if (!(status instanceof DirectoryStatus.Valid)) {
        throw new IOException(
            ("broker %d of cluster %s is not intact (%s): run this server standalone until it is"
                        + " ready;")
                    .formatted(
                        entry.id(), identity.name(), status.describe(brokerDirectory.toString()))
                + " if it was part of a multi-node deployment, restore its node.json");
      }
      brokers.add(brokerDirectory);
    }
    return new IntactCluster(identity, current.mainDirectory(dataDirectories), brokers);
  }
}
