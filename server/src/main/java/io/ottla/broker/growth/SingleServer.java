package io.ottla.broker.growth;

import io.ottla.broker.identity.ClusterFile;
import io.ottla.broker.identity.ClusterFiles;
import io.ottla.broker.identity.ClusterFiles.ClusterCopies;
import io.ottla.broker.identity.DeploymentFiles;
import io.ottla.broker.identity.WholeCluster;
import io.ottla.broker.layout.ClusterLayout;
import io.ottla.disk.Disk;
import io.ottla.disk.DiskFile;
import io.ottla.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NotDirectoryException;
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
public final class SingleServer implements BrokerOffer {
  private final Disk disk;
  private final Path agreement;
  private final int nextClusterNumber;
  private final List<WholeCluster> clusters;
  private final Map<Integer, List<OfferedPath>> sources = new ConcurrentHashMap<>();

  /** A file or directory here, and what the other node gets. */
  private record OfferedPath(Path path, OfferedFile file) {}

  private SingleServer(
      Disk disk, Path agreement, int nextClusterNumber, List<WholeCluster> clusters) {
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
    List<WholeCluster> clusters = new ArrayList<>();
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
                WholeCluster.of(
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
    return clusters.stream().map(WholeCluster::identity).toList();
  }

  /** The number of the next cluster. All lower ones are used up. */
  public int nextClusterNumber() {
    return nextClusterNumber;
  }

  @Override
  public List<OfferedFile> files(int node) throws IOException {
    return sources(node).stream().map(OfferedPath::file).toList();
  }

  private List<OfferedPath> sources(int node) throws IOException {
    List<OfferedPath> known = sources.get(node);
    if (known == null) {
      known = list(node);
      sources.put(node, known);
    }
    return known;
  }

  private List<OfferedPath> list(int node) throws IOException {
    List<OfferedPath> all = new ArrayList<>();
    all.add(
        new OfferedPath(
            agreement, new OfferedFile(agreement.getFileName(), disk.sizeBytes(agreement))));
    for (WholeCluster cluster : clusters) {
      Path place = Path.of(cluster.identity().logDirectory());
      all.add(new OfferedPath(cluster.directory(), directory(place)));
      for (Path child : disk.list(cluster.directory())) {
        if (!isDirectory(child)) {
          addTree(child, place.resolve(child.getFileName().toString()), all);
        }
      }
      if (node < 1 || node > cluster.brokers().size()) {
        throw new IOException("there is no node " + node);
      }
      Path broker = cluster.brokers().get(node - 1);
      addTree(broker, place.resolve(broker.getFileName().toString()), all);
    }
    return List.copyOf(all);
  }

  private static OfferedFile directory(Path path) {
    return new OfferedFile(path, OfferedFile.DIRECTORY);
  }

  private void addTree(Path path, Path place, List<OfferedPath> all) throws IOException {
    if (!isDirectory(path)) {
      all.add(new OfferedPath(path, new OfferedFile(place, disk.sizeBytes(path))));
      return;
    }
    all.add(new OfferedPath(path, directory(place)));
    for (Path child : disk.list(path)) {
      addTree(child, place.resolve(child.getFileName().toString()), all);
    }
  }

  private boolean isDirectory(Path path) throws IOException {
    try {
      var _ = disk.list(path);
      return true;
    } catch (NotDirectoryException e) {
      return false;
    }
  }

  private OfferedPath source(int node, int file) throws IOException {
    List<OfferedPath> all = sources(node);
    if (file < 0 || file >= all.size() || all.get(file).file().isDirectory()) {
      throw new IOException("there is no file " + file);
    }
    return all.get(file);
  }

  @Override
  public int read(int node, int file, ByteBuffer target, long positionBytes) throws IOException {
    try (DiskFile open = disk.open(source(node, file).path(), Disk.OpenMode.READ)) {
      return open.read(target, positionBytes);
    }
  }

  @Override
  public int checksum(int node, int file) throws IOException {
    OfferedPath source = source(node, file);
    return FileChecksum.of(disk, source.path(), source.file().sizeBytes());
  }
}
