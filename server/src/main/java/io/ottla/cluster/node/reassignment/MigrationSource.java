package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ReadResult;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.IntactCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.TopicClaims;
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
 * Exposes the clusters of a standalone server that is being migrated to multiple nodes. Its brokers
 * are stopped during the transfer. Thread-safe.
 *
 * <p>Node k requests file list k, which has the entire directory of broker k of each cluster:
 * journals, votes, ack watermarks, checkpoints and partitions. Each broker thus keeps its vote and
 * all acknowledged entries, so the migration is invisible to Raft.
 */
public final class MigrationSource implements TransferSource {
  private final Disk disk;
  private final Path bootstrapFile;
  private final int nextClusterNumber;
  private final int featureLevel;
  private final TopicClaims topicClaims;
  private final List<IntactCluster> clusters;
  private final Map<Integer, FileList> fileLists = new ConcurrentHashMap<>();

  private MigrationSource(
      Disk disk, Path bootstrapFile, DeploymentFiles files, List<IntactCluster> clusters) {
    this.disk = disk;
    this.bootstrapFile = bootstrapFile;
    this.nextClusterNumber = files.nextClusterNumber();
    this.featureLevel = files.featureLevel();
    this.topicClaims = files.topicClaims();
    this.clusters = List.copyOf(clusters);
  }

  /**
   * Finds the clusters in the data directories, without modifying them.
   *
   * @param nodeCount the number of nodes after the migration
   * @param bootstrapFile a file to copy into the first data directory of every node. It must exist
   *     by the time of the first request
   * @throws IOException if a cluster cannot be distributed across the nodes; the message includes
   *     the remedy
   */
  public static MigrationSource open(
      Disk disk, List<Path> dataDirectories, int nodeCount, Path bootstrapFile) throws IOException {
    ClusterFiles files = new ClusterFiles(disk, dataDirectories);
    DeploymentFiles deploymentFiles = DeploymentFiles.open(disk, dataDirectories, files);
    Set<String> logDirectories = new TreeSet<>(deploymentFiles.logDirectories());
    logDirectories.addAll(files.search());
    List<IntactCluster> clusters = new ArrayList<>();
    for (String logDirectory : logDirectories) {
      switch (files.read(logDirectory)) {
        case ReadResult.Damaged(String reason) ->
            throw cannotMigrate(
                "the cluster in log_directory " + logDirectory + " is damaged", reason);
        case ReadResult.Intact(ClusterFile file) -> {
          // Skip partially created or deleted clusters, which the next startup removes.
          if (file.state() == ClusterFile.ClusterStage.READY) {
            if (!deploymentFiles.logDirectories().contains(logDirectory)) {
              throw cannotMigrate(
                  "the cluster in log_directory "
                      + logDirectory
                      + " is not registered with this server",
                  "move that directory away");
            }
            requireOneBrokerPerNode(nodeCount, file.identity());
            clusters.add(
                IntactCluster.inspect(
                    disk, dataDirectories, file, ClusterLayout.groups(file.identity())));
          }
        }
      }
    }
    return new MigrationSource(disk, bootstrapFile, deploymentFiles, clusters);
  }

  private static void requireOneBrokerPerNode(int nodeCount, ClusterIdentity cluster)
      throws IOException {
    int brokerCount = cluster.brokers().size();
    if (nodeCount != ClusterLayout.CELL_BROKERS) {
      throw cannotMigrate(
          "a server with existing clusters must first be migrated to three nodes",
          "list three nodes in --join, and add the others afterwards");
    }
    if (brokerCount != nodeCount) {
      throw cannotMigrate(
          "cluster %s has %d brokers, but each of the %d nodes needs exactly one"
              .formatted(cluster.name(), brokerCount, nodeCount),
          "start this server standalone, back up the cluster and delete it; restore it after the"
              + " migration");
    }
  }

  private static IOException cannotMigrate(String problem, String detail) {
    return new IOException("nothing was changed, because " + problem + ": " + detail);
  }

  /** Returns the feature level of the standalone server. */
  public int featureLevel() {
    return featureLevel;
  }

  /** Returns whether there is anything that other nodes must copy. */
  public boolean hasClusters() {
    return !clusters.isEmpty();
  }

  /** Returns the clusters. They keep their identities and numbers in the new deployment. */
  public List<ClusterIdentity> clusters() {
    return clusters.stream().map(IntactCluster::identity).toList();
  }

  /** Returns what the topic names mean on this server. */
  public TopicClaims topicClaims() {
    return topicClaims;
  }

  /** Returns the number for the next cluster. Lower numbers are never reused. */
  public int nextClusterNumber() {
    return nextClusterNumber;
  }

  @Override
  public List<TransferFile> files(int node) throws IOException {
    return fileListFor(node).files();
  }

  private FileList fileListFor(int node) throws IOException {
    FileList fileList = fileLists.get(node);
    if (fileList == null) {
      fileList = buildFileList(node);
      fileLists.put(node, fileList);
    }
    return fileList;
  }

  private FileList buildFileList(int node) throws IOException {
    FileList fileList = new FileList(disk);
    fileList.addTree(bootstrapFile, bootstrapFile.getFileName());
    for (IntactCluster cluster : clusters) {
      Path destination = Path.of(cluster.identity().logDirectory());
      fileList.addDirectory(cluster.directory(), destination);
      for (Path child : disk.list(cluster.directory())) {
        if (!disk.isDirectory(child)) {
          fileList.addTree(child, destination.resolve(child.getFileName().toString()));
        }
      }
      if (node < 1 || node > cluster.brokers().size()) {
        throw new IOException("unknown node " + node);
      }
      Path brokerDirectory = cluster.brokers().get(node - 1);
      fileList.addTree(
          brokerDirectory, destination.resolve(brokerDirectory.getFileName().toString()));
    }
    return fileList;
  }

  @Override
  public int read(int node, int fileIndex, ByteBuffer target, long positionBytes)
      throws IOException {
    return fileListFor(node).read(fileIndex, target, positionBytes);
  }
}
