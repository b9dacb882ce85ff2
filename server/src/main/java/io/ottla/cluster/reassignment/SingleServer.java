package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ClusterCopies;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.IntactCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The clusters of a server that was the only one, and is to become one of several nodes. Their
 * brokers do not run. Thread-safe.
 *
 * <p>Each other node copies the directories of the brokers with its own number, whole: journals,
 * votes, notes, checkpoints and partitions. So each broker keeps its vote and all that it has
 * acked, and for Raft nothing has changed.
 */
public final class SingleServer implements TransferSource {
  private final Disk disk;
  private final Path agreement;
  private final int nextClusterNumber;
  private final List<IntactCluster> clusters;
  private final Map<Integer, TransferManifest> sources = new ConcurrentHashMap<>();

  private SingleServer(
      Disk disk, Path agreement, int nextClusterNumber, List<IntactCluster> clusters) {
    this.disk = disk;
    this.agreement = agreement;
    this.nextClusterNumber = nextClusterNumber;
    this.clusters = List.copyOf(clusters);
  }

  /**
   * Looks for the clusters in the data directories. They stay as they are.
   *
   * @param nodes the number of nodes that there will be
   * @param agreement a file that all nodes get in their first data directory. It must be there when
   *     the first node asks
   * @throws IOException if a cluster cannot be spread over the nodes; the message says what to do
   */
  public static SingleServer open(Disk disk, List<Path> dataDirectories, int nodes, Path agreement)
      throws IOException {
    ClusterFiles files = new ClusterFiles(disk, dataDirectories);
    DeploymentFiles deployment = DeploymentFiles.open(disk, dataDirectories, files);
    Set<String> logDirectories = new TreeSet<>(deployment.logDirectories());
    logDirectories.addAll(files.search());
    List<IntactCluster> clusters = new ArrayList<>();
    for (String logDirectory : logDirectories) {
      switch (files.read(logDirectory)) {
        case ClusterCopies.Damaged(String reason) ->
            throw refused("the cluster in log_directory " + logDirectory + " is damaged", reason);
        case ClusterCopies.Whole(ClusterFile file) -> {
          // The next start removes a cluster that was never whole, or was being deleted.
          if (file.state() == ClusterFile.ClusterStage.READY) {
            if (!deployment.logDirectories().contains(logDirectory)) {
              throw refused(
                  "the server does not know the cluster in log_directory " + logDirectory,
                  "move that directory away");
            }
            requireOneBrokerForEach(nodes, file.identity());
            clusters.add(
                IntactCluster.of(
                    disk, dataDirectories, file, ClusterLayout.groups(file.identity())));
          }
        }
      }
    }
    return new SingleServer(disk, agreement, deployment.nextClusterNumber(), clusters);
  }

  private static void requireOneBrokerForEach(int nodes, ClusterIdentity cluster)
      throws IOException {
    int brokers = cluster.brokers().size();
    if (nodes > ClusterLayout.CELL_BROKERS) {
      throw refused(
          "a server with clusters first becomes one of three nodes",
          "name three in --join, and add the others afterwards");
    }
    if (brokers != nodes) {
      throw refused(
          "cluster %s has %d brokers, and each of %d nodes must get one"
              .formatted(cluster.name(), brokers, nodes),
          "start this server alone, back the cluster up, and delete it; restore it once there are"
              + " several nodes");
    }
  }

  private static IOException refused(String fact, String more) {
    return new IOException("nothing was changed, as " + fact + ": " + more);
  }

  /** Returns whether there is anything that other nodes must copy. */
  public boolean hasClusters() {
    return !clusters.isEmpty();
  }

  /** The clusters, which keep their identities and numbers. */
  public List<ClusterIdentity> clusters() {
    return clusters.stream().map(IntactCluster::identity).toList();
  }

  /** The number of the next cluster. All lower ones are used up. */
  public int nextClusterNumber() {
    return nextClusterNumber;
  }

  @Override
  public List<TransferFile> files(int node) throws IOException {
    return sources(node).files();
  }

  private TransferManifest sources(int node) throws IOException {
    TransferManifest known = sources.get(node);
    if (known == null) {
      known = list(node);
      sources.put(node, known);
    }
    return known;
  }

  private TransferManifest list(int node) throws IOException {
    TransferManifest all = new TransferManifest(disk);
    all.addTree(agreement, agreement.getFileName());
    for (IntactCluster cluster : clusters) {
      Path place = Path.of(cluster.identity().logDirectory());
      all.addDirectory(cluster.directory(), place);
      for (Path child : disk.list(cluster.directory())) {
        if (!TransferManifest.isDirectory(disk, child)) {
          all.addTree(child, place.resolve(child.getFileName().toString()));
        }
      }
      if (node < 1 || node > cluster.brokers().size()) {
        throw new IOException("there is no node " + node);
      }
      Path broker = cluster.brokers().get(node - 1);
      all.addTree(broker, place.resolve(broker.getFileName().toString()));
    }
    return all;
  }

  @Override
  public int read(int node, int file, ByteBuffer target, long positionBytes) throws IOException {
    return sources(node).read(file, target, positionBytes);
  }
}
