package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectoryException;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ReadResult;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.UnsupportedFormatException;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.ClusterProvisioner.ClusterStorage;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and opens the clusters in the data directories. Used once, by the thread that opens the
 * {@link Deployment}.
 */
final class ClusterLoader {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterLoader.class);

  private final ClusterProvisioner provisioner;
  private final ClusterFiles files;
  private final DeploymentFiles deploymentFiles;
  private final boolean isMultiNode;

  ClusterLoader(
      ClusterProvisioner provisioner,
      ClusterFiles files,
      DeploymentFiles deploymentFiles,
      boolean isMultiNode) {
    this.provisioner = provisioner;
    this.files = files;
    this.deploymentFiles = deploymentFiles;
    this.isMultiNode = isMultiNode;
  }

  /**
   * The clusters found in the data directories: those that are opened but not started, and those
   * that are offline.
   */
  record ExistingClusters(List<Cluster> clusters, List<OfflineCluster> offlineClusters) {}

  /**
   * Opens the clusters on disk, and removes partially created or deleted ones. A damaged cluster is
   * reported as offline and does not affect the others.
   *
   * @throws IOException if a cluster has an unsupported format, a broker's data directory is not
   *     configured, or the process lacks the memory for its brokers
   */
  ExistingClusters openExisting() throws IOException {
    Map<ClusterFile, ClusterStorage> opened = new LinkedHashMap<>();
    List<OfflineCluster> offlineClusters = new ArrayList<>();
    Map<UUID, String> directoryById = new HashMap<>();
    for (String logDirectory : deploymentFiles.logDirectories()) {
      switch (files.read(logDirectory)) {
        case ReadResult.Damaged(String reason) ->
            offlineClusters.add(
                damaged(logDirectory, Optional.empty(), reason + ". " + remedy(logDirectory)));
        case ReadResult.Intact(ClusterFile file) -> {
          String firstDirectory =
              directoryById.putIfAbsent(file.identity().clusterId(), logDirectory);
          if (firstDirectory != null) {
            offlineClusters.add(
                damaged(
                    logDirectory,
                    Optional.of(file.identity().name()),
                    "it has the same cluster id as the one in log_directory " + firstDirectory));
          } else {
            open(file, opened, offlineClusters);
          }
        }
      }
    }
    offlineClusters.addAll(scanUnlisted());
    offlineClusters.forEach(offline ->
        LOG.warn(
            "cluster is offline, its files are left untouched: logDirectory={} state={}"
                + " reason={}",
            offline.logDirectory(),
            offline.state(),
            offline.reason()));
    int dataGroups = 0;
    for (var entry : opened.entrySet()) {
      int localBrokers = entry.getValue().brokerDirectories().initialLocalBrokerCount();
      dataGroups +=
          Math.min(
              entry.getKey().identity().dataGroupCount(),
              ClusterLayout.CELL_BROKERS * localBrokers);
    }
    provisioner.stateBudget().checkExistingClusters(dataGroups);
    List<Cluster> clusters = new ArrayList<>();
    opened.forEach(
        (file, clusterStorage) -> clusters.add(provisioner.build(file.identity(), clusterStorage)));
    return new ExistingClusters(clusters, List.copyOf(offlineClusters));
  }

  /** Returns how to get rid of a listed cluster that has no usable identity file. */
  private String remedy(String logDirectory) {
    return "If it cannot be repaired, move away any remains of that directory"
        + (isMultiNode
            ? ", and this node rebuilds it if the other nodes have it"
            : ", and run 'ottla cluster delete --log-directory %s'".formatted(logDirectory));
  }

  private static OfflineCluster damaged(String logDirectory, Optional<String> name, String reason) {
    return new OfflineCluster(logDirectory, name, OfflineCluster.OfflineState.DAMAGED, reason);
  }

  private void open(
      ClusterFile file,
      Map<ClusterFile, ClusterStorage> opened,
      List<OfflineCluster> offlineClusters)
      throws IOException {
    ClusterIdentity identity = file.identity();
    if (file.state() != ClusterFile.ClusterStage.READY) {
      finishRemoval(file).ifPresent(offlineClusters::add);
      return;
    }
    ClusterStorage clusterStorage = provisioner.openStorage(file);
    try {
      clusterStorage.brokerDirectories().open();
      opened.put(file, clusterStorage);
    } catch (BrokerDirectoryException | UnsupportedFormatException e) {
      throw e;
    } catch (IOException e) {
      offlineClusters.add(
          damaged(identity.logDirectory(), Optional.of(identity.name()), e.toString()));
    }
  }

  /**
   * Resumes a removal that a crash or an error interrupted. Returns the cluster as offline if the
   * removal fails again.
   */
  private Optional<OfflineCluster> finishRemoval(ClusterFile file) {
    ClusterIdentity identity = file.identity();
    LOG.warn("removing an incomplete cluster: cluster={} state={}", identity.name(), file.state());
    try {
      provisioner.remove(identity.logDirectory());
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(partiallyDeleted(identity, e));
    }
  }

  static OfflineCluster partiallyDeleted(ClusterIdentity identity, IOException failure) {
    return new OfflineCluster(
        identity.logDirectory(),
        Optional.of(identity.name()),
        OfflineCluster.OfflineState.DELETING,
        "it could not be removed completely, retry the deletion: " + failure);
  }

  /**
   * Returns the clusters on disk that the deployment does not list. Complete ones are only
   * reported; partially created or deleted ones are removed.
   */
  private List<OfflineCluster> scanUnlisted() throws IOException {
    List<OfflineCluster> found = new ArrayList<>();
    for (String logDirectory : files.searchBestEffort()) {
      if (deploymentFiles.logDirectories().contains(logDirectory)) {
        continue;
      }
      switch (files.read(logDirectory)) {
        case ReadResult.Damaged(String reason) ->
            found.add(
                new OfflineCluster(
                    logDirectory, Optional.empty(), OfflineCluster.OfflineState.UNLISTED, reason));
        case ReadResult.Intact(ClusterFile file) -> {
          if (file.state() == ClusterFile.ClusterStage.READY) {
            found.add(
                new OfflineCluster(
                    logDirectory,
                    Optional.of(file.identity().name()),
                    OfflineCluster.OfflineState.UNLISTED,
                    "it is not listed in deployment.json; to rebuild the list, stop the server and"
                        + " remove deployment.json and deployment.copy from all its data"
                        + " directories. A single server then uses its highest feature level"));
          } else {
            finishRemoval(file).ifPresent(found::add);
          }
        }
      }
    }
    return found;
  }
}
