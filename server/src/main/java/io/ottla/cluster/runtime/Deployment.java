package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.SafeMode;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.DeploymentLock;
import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.ClusterLoader.ExistingClusters;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterTiering;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock.TimeSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns all clusters of this process, and holds the exclusive lock on their data directories.
 * Thread-safe.
 *
 * <p>The cluster list is copy-on-write and is read without locking. Operations that create, alter
 * or delete clusters are serialized by the provisioning lock.
 */
public final class Deployment implements TopicResolver, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Deployment.class);
  private static final int DEFAULT_PARTITIONS = 3;

  private final DeploymentLock directoryLock;
  private final ClusterProvisioner provisioner;
  private final ReentrantLock provisioningLock = new ReentrantLock();
  private final DeploymentConfig config;
  private final DeploymentMode mode;
  private final ClusterRegistry registry;
  private final ClusterCreator creator;
  private final ClusterRestorer restorer;
  private final RestoreTracker restoreTracker;
  private final RestoreMonitor restoreMonitor;
  private final TopicClaimer topicClaimer;
  private volatile List<Cluster> clusters = List.of();
  private volatile List<OfflineCluster> offlineClusters = List.of();
  private volatile boolean isStopping;

  private Deployment(
      DeploymentLock directoryLock,
      ClusterProvisioner provisioner,
      DeploymentConfig config,
      DeploymentMode mode) {
    this.directoryLock = directoryLock;
    this.provisioner = provisioner;
    this.config = config;
    this.mode = mode;
    this.registry = mode.newRegistry(provisioner, this);
    this.restorer = new ClusterRestorer(this, config, registry, provisioner.restoreStaging());
    this.restoreTracker = new RestoreTracker(this, registry);
    this.restoreMonitor = new RestoreMonitor(this, registry, restoreTracker);
    this.creator = new ClusterCreator(this, config, mode, provisioner, registry);
    this.topicClaimer = new TopicClaimer(this, registry);
  }

  /** Joins the other nodes of a deployment. */
  @FunctionalInterface
  public interface NodeJoiner {
    /**
     * Returns the joined nodes, or empty for a single-node deployment. May block until peers are
     * available.
     */
    Optional<Nodes> join() throws IOException;
  }

  /**
   * Locks the data directories, removes partially created or deleted clusters, and starts the
   * brokers of all others. Does not wait for leader elections.
   *
   * @param joiner called once the data directories are locked
   * @throws IOException if a directory is in use or has an unsupported format, or if the cluster
   *     list cannot be determined. No broker has been started in that case, and the message
   *     includes a remedy
   */
  public static Deployment open(DeploymentConfig config, NodeJoiner joiner) throws IOException {
    for (Path directory : config.dataDirectories()) {
      config.disk().createDirectoriesDurably(directory);
    }
    List<Path> realPaths = new ArrayList<>();
    for (Path directory : config.dataDirectories()) {
      realPaths.add(directory.toRealPath());
    }
    DeploymentLock directoryLock = DeploymentLock.acquire(realPaths);
    DeploymentMode mode = null;
    try {
      DeploymentFiles.requireSupported(config.disk(), realPaths);
      mode = chooseMode(config, realPaths, joiner);
      ClusterProvisioner provisioner =
          ClusterProvisioner.open(config, new LogDirectories(realPaths), mode);
      Deployment deployment = new Deployment(directoryLock, provisioner, config, mode);
      provisioner.restoreStaging().start(mode.peers());
      ExistingClusters existing = provisioner.loader().openExisting();
      deployment.restoreMonitor.start();
      new TopicRestoreSpace(deployment, config).registerHandler(mode.peers());
      deployment.offlineClusters = existing.offlineClusters();
      for (Cluster cluster : existing.clusters()) {
        cluster.start();
        LOG.info("cluster opened: cluster={} brokers={}", cluster.name(), cluster.brokers().size());
      }
      ClusterTiering.requireBucket(existing.clusters(), config.settings());
      deployment.clusters = sorted(existing.clusters());

      deployment.registry.start();
      return deployment;
    } catch (IOException | RuntimeException e) {
      if (mode != null) {
        mode.close();
      }
      directoryLock.close();
      throw e;
    }
  }

  private static DeploymentMode chooseMode(
      DeploymentConfig config, List<Path> directories, NodeJoiner joiner) throws IOException {
    Optional<Nodes> nodes = joiner.join();
    if (nodes.isPresent()) {
      nodes.get().setSafeMode(config.isSafeMode());
      return new MultiNodeDeployment(config, nodes.get());
    }
    requireStandalone(config, directories);
    return new SingleNodeDeployment(config);
  }

  /**
   * Throws if the directories belong to a multi-node deployment, and so must not be opened
   * standalone.
   */
  private static void requireStandalone(DeploymentConfig config, List<Path> directories)
      throws IOException {
    Optional<NodeFile> node = new NodeFiles(config.disk(), directories.getFirst()).read();
    if (node.filter(NodeFile::hasDeployment).isPresent()) {
      throw new IOException(
          "%s belongs to node %d of a deployment of %d nodes: start it with --peer and --join"
              .formatted(directories.getFirst(), node.get().id(), node.get().nodes().size()));
    }
  }

  /** Persists and applies a Kafka port setting on this node. Requires the provisioning lock. */
  void applyKafkaPort(Cluster cluster, int kafkaPort) throws IOException {
    if (cluster.brokerDirectories().kafkaPort() != kafkaPort) {
      cluster.brokerDirectories().setKafkaPort(kafkaPort);
      cluster.locator().ports().reconfigure(kafkaPort);
      cluster.wakeTasks();
    }
  }

  private static List<Cluster> sorted(List<Cluster> clusters) {
    return clusters.stream().sorted(Comparator.comparingInt(c -> c.identity().number())).toList();
  }

  /** Returns which servers are in safe mode. */
  public SafeMode safeMode() {
    return config.safeMode(nodes());
  }

  /** Returns the settings of the brokers. */
  public BrokerSettings settings() {
    return config.settings();
  }

  /** Returns the absolute paths of this node's data directories. */
  public List<Path> dataDirectories() {
    return config.dataDirectories();
  }

  /**
   * Creates a cluster, and blocks until topics can be created in it.
   *
   * @throws ServiceException if the spec is rejected or the cluster is not ready in time
   * @throws UncheckedIOException if a disk operation fails
   */
  public Cluster createCluster(ClusterSpec spec) {
    return creator.create(spec);
  }

  /** Rejects a cluster that {@link #createCluster} would reject, and creates nothing. */
  public void checkNewCluster(ClusterSpec spec) {
    creator.check(spec);
  }

  /** Returns the creator of clusters from backups. */
  public ClusterRestorer restorer() {
    return restorer;
  }

  /** Returns the runner of restores, which keeps their status. */
  public RestoreTracker restoreTracker() {
    return restoreTracker;
  }

  public RestoreMonitor restoreMonitor() {
    return restoreMonitor;
  }

  /** Returns the creator of new clusters. */
  public ClusterCreator creator() {
    return creator;
  }

  /** Returns the recorder of what new topic names mean. */
  public TopicClaimer topicClaimer() {
    return topicClaimer;
  }

  /** Returns whether the server runs in development mode, in place of a single Kafka broker. */
  public boolean isDev() {
    return config.isDev();
  }

  /** Like {@link #withProvisioningLock}, for an action with a result. */
  <T> T underProvisioningLock(Supplier<T> action) {
    provisioningLock.lock();
    try {
      return action.get();
    } finally {
      provisioningLock.unlock();
    }
  }

  /**
   * Publishes a started cluster. It replaces a partially deleted one with the same directory, whose
   * deletion must no longer be retried. Requires the provisioning lock.
   */
  void add(Cluster cluster) {
    List<Cluster> updated = new ArrayList<>(clusters);
    updated.add(cluster);
    clusters = sorted(updated);
    unlistOffline(cluster.identity().logDirectory());
    controlPlaneTracker().markActive();
  }

  /** Runs the action while no other thread can create or delete a cluster. */
  void withProvisioningLock(Runnable action) {
    provisioningLock.lock();
    try {
      action.run();
    } finally {
      provisioningLock.unlock();
    }
  }

  /** Returns the deployment's nodes, or empty in a single-node deployment. */
  public Optional<Nodes> nodes() {
    return mode.nodes();
  }

  /**
   * Returns the feature level, which determines the formats that may be written. It may lag behind
   * the controller's, so it must not be read while a replicated entry is applied. Never blocks.
   */
  public int featureLevel() {
    return registry.featureLevel();
  }

  /**
   * Durably raises the feature level to at least the given one, which all nodes must support.
   *
   * @throws UncheckedIOException if a disk operation fails
   */
  public void raiseFeatureLevel(int level) {
    provisioningLock.lock();
    try {
      registry.raiseFeatureLevel(level);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to raise the feature level", e);
    } finally {
      provisioningLock.unlock();
    }
  }

  /** Returns the default number of partitions per topic for a new cluster. */
  public int defaultPartitions() {
    return Math.min(DEFAULT_PARTITIONS, settings().maxTopicPartitions());
  }

  /** Returns the default number of brokers for a new cluster. */
  public int defaultBrokers() {
    return mode.defaultBrokers();
  }

  /** Returns the maximum number of brokers per cluster in this deployment. */
  public int maxBrokers() {
    return mode.maxBrokers();
  }

  /** Returns the largest valid broker count up to {@code preferred}, or else the smallest one. */
  public int fitBrokerCount(int preferred) {
    return mode.fitBrokerCount(preferred);
  }

  @Override
  public PeerQueries peerQueries() {
    return mode.peers();
  }

  /**
   * Changes the ports on which a cluster listens for Kafka clients.
   *
   * @param kafkaPort the new setting, as defined by {@link KafkaPorts}; empty to leave it unchanged
   */
  public Cluster alterCluster(String name, OptionalInt kafkaPort) {
    provisioningLock.lock();
    try {
      Cluster cluster = resolveCluster(Optional.of(name));
      if (kafkaPort.isPresent()) {
        int newPort = kafkaPort.getAsInt();
        mode.portAllocator(snapshot(), name, cluster.brokers().size()).validate(newPort);
        registry.setKafkaPort(cluster, newPort);
        applyKafkaPort(cluster, newPort);
      }
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to alter cluster " + name, e);
    } finally {
      provisioningLock.unlock();
    }
  }

  /**
   * Deletes a cluster and its data, or resumes a deletion that failed. Blocks until the local files
   * are removed.
   *
   * @throws UncheckedIOException if a disk operation fails; the call may be retried
   */
  public void deleteCluster(String name) {
    provisioningLock.lock();
    try {
      find(name).map(Cluster::backup).ifPresent(ClusterArchiver::flush);
      boolean isReplicated = registry.delete(name);
      Optional<Cluster> cluster = find(name);
      if (cluster.isPresent()) {
        deleteLocal(cluster.get());
      } else if (!isReplicated) {
        // A name never selects a log directory for deletion, because a cluster could take that
        // name.
        deleteOffline(
            snapshot().findOffline(name).orElseThrow(() -> snapshot().offlineOrNotFound(name)));
      }

    } catch (IOException e) {
      throw new UncheckedIOException(
          "cluster " + name + " could not be deleted completely; retry the deletion", e);
    } finally {
      provisioningLock.unlock();
    }
  }

  /**
   * Removes a cluster from the list and deletes its local files. On failure, the cluster is listed
   * again: as online if it is still running, and otherwise as offline.
   */
  void deleteLocal(Cluster cluster) throws IOException {
    List<Cluster> previous = clusters;
    clusters = previous.stream().filter(other -> other != cluster).toList();
    controlPlaneTracker().markActive();
    try {
      provisioner.delete(cluster);
    } catch (IOException e) {
      if (cluster.brokerDirectories().isReady()) {
        clusters = previous;
        controlPlaneTracker().markActive();
      } else {
        addOffline(ClusterLoader.partiallyDeleted(cluster.identity(), e));
      }
      throw e;
    }
  }

  void addOffline(OfflineCluster cluster) {
    List<OfflineCluster> updated = new ArrayList<>(offlineClusters);
    updated.removeIf(other -> other.logDirectory().equals(cluster.logDirectory()));
    updated.add(cluster);
    offlineClusters = List.copyOf(updated);
  }

  /** Removes an offline cluster with any files that it has. Requires the provisioning lock. */
  void removeOffline(OfflineCluster cluster) throws IOException {
    provisioner.remove(cluster.logDirectory());
    unlistOffline(cluster.logDirectory());
  }

  private void unlistOffline(String logDirectory) {
    offlineClusters =
        offlineClusters.stream()
            .filter(other -> !other.logDirectory().equals(logDirectory))
            .toList();
  }

  /**
   * Deletes the offline cluster in a log directory, whose name may be lost. Its deletion must have
   * failed before, or it must be a single server's cluster that has no files left.
   *
   * @throws UncheckedIOException if a disk operation fails; the call may be retried
   */
  public void deleteOfflineCluster(String logDirectory) {
    provisioningLock.lock();
    try {
      for (OfflineCluster offline : offlineClusters) {
        if (offline.logDirectory().equals(logDirectory)) {
          deleteOffline(offline);
          return;
        }
      }
      String detail =
          "no offline cluster has log_directory " + ServiceError.abbreviate(logDirectory);
      throw ServiceError.of(ErrorCode.CLUSTER_NOT_FOUND, detail)
          .inField("log_directory")
          .exception();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "log_directory " + logDirectory + " could not be removed; retry the deletion", e);
    } finally {
      provisioningLock.unlock();
    }
  }

  private void deleteOffline(OfflineCluster offline) throws IOException {
    requireDeletable(offline);
    removeOffline(offline);
  }

  /** Rejects the deletion of an offline cluster whose files may still be recovered. */
  public void requireDeletable(OfflineCluster offline) throws IOException {
    boolean isDeletable =
        offline.state() == OfflineCluster.OfflineState.DELETING
            || (nodes().isEmpty() && provisioner.hasNoFiles(offline.logDirectory()));
    if (!isDeletable) {
      throw ClusterList.offlineError(offline);
    }
  }

  /** Returns the clusters that exist in the data directories but are offline. */
  public List<OfflineCluster> offlineClusters() {
    return offlineClusters;
  }

  /** Returns the disk that holds all files of the deployment. */
  public Disk disk() {
    return config.disk();
  }

  /** Returns the space to keep free on each disk. */
  public DiskReserve diskReserve() {
    return config.reserve();
  }

  /** Returns the online clusters, ordered by cluster number. */
  public List<Cluster> onlineClusters() {
    return clusters;
  }

  ClusterList snapshot() {
    return new ClusterList(clusters, offlineClusters, registry.topicClaims());
  }

  Optional<Cluster> find(String name) {
    return snapshot().find(name);
  }

  /**
   * Returns the cluster with this name or, if the name is empty, the default cluster. A miss may
   * block on a read barrier.
   */
  public Cluster resolveCluster(Optional<String> name) {
    return lookUpConsistently(name, () -> snapshot().resolveCluster(name));
  }

  /**
   * Finds a topic in the given cluster or, if none is given, in the one that its name means. May
   * block on a read barrier.
   */
  public ResolvedTopic resolveTopic(Optional<String> cluster, String topic) {
    return lookUpConsistently(cluster, () -> snapshot().resolveTopic(cluster, topic));
  }

  /**
   * Runs a lookup, and reports "not found" only after confirming that this node has opened every
   * cluster that could match.
   */
  private <T> T lookUpConsistently(Optional<String> cluster, Supplier<T> lookup) {
    try {
      return lookup.get();
    } catch (ServiceException e) {
      if (e.code() != ErrorCode.CLUSTER_NOT_FOUND
          && e.code() != ErrorCode.CLUSTER_REQUIRED
          && e.code() != ErrorCode.TOPIC_NOT_FOUND) {
        throw e;
      }
    }
    confirmClusters(cluster);
    return lookup.get();
  }

  @Override
  public void confirmClusters(Optional<String> name) {
    registry.confirmClusters(name);
  }

  @Override
  public ServingCluster cluster(Optional<String> cluster) {
    return resolveCluster(cluster);
  }

  @Override
  public TopicRef topic(Optional<String> cluster, String topic) {
    ResolvedTopic found = resolveTopic(cluster, topic);
    return new TopicRef(found.cluster(), found.topic());
  }

  @Override
  public TopicRef topicAmong(Predicate<String> clusterFilter, String topic) {
    ResolvedTopic found =
        lookUpConsistently(
            Optional.empty(), () -> snapshot().resolveTopicAmong(clusterFilter, topic));
    return new TopicRef(found.cluster(), found.topic());
  }

  @Override
  public Optional<ServingCluster> clusterForClientId(long id) {
    long number = id >>> 32;
    for (Cluster cluster : clusters) {
      if (cluster.identity().number() == number) {
        return Optional.of(cluster);
      }
    }
    return Optional.empty();
  }

  @Override
  public List<ServingCluster> clusters() {
    return List.copyOf(clusters);
  }

  @Override
  public IdleTracker idleTracker() {
    return provisioner.idleTracker();
  }

  @Override
  public IdleTracker controlPlaneTracker() {
    return provisioner.controlPlaneTracker();
  }

  /**
   * Begins a planned shutdown: makes the server report that it is not ready, and transfers all
   * leaderships to other nodes. Blocks for at most a few seconds. Requests are still served, and
   * the local replicas keep running until {@link #close}.
   */
  public void beginShutdown() {
    isStopping = true;
    mode.transferLeaderships(clusters);
  }

  /** Returns whether {@link #beginShutdown} or {@link #close} has been called. */
  public boolean isStopping() {
    return isStopping;
  }

  /** Completes all pending long polls. Called once no more events will be appended. */
  public void endLongPolls() {
    clusters.forEach(cluster -> cluster.waiters().shutdown());
  }

  /** Shuts down all clusters gracefully and unlocks the data directories. */
  @Override
  public void close() throws IOException {
    isStopping = true;
    restoreTracker.close();
    registry.close();
    provisioner.restoreStaging().close();
    List<Thread> closeThreads = new ArrayList<>();
    for (Cluster cluster : clusters) {
      closeThreads.add(Thread.ofPlatform().name("close-" + cluster.name()).start(cluster::close));
    }
    for (Thread thread : closeThreads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    mode.close();
    directoryLock.close();
  }

  /**
   * Returns the wall clock, which is the median of the nodes' clocks. A reading may block; see
   * {@link TimeSource#confirmedMillis}.
   */
  public InstantSource clock() {
    TimeSource time = TimeSource.of(mode.clock());
    return () -> Instant.ofEpochMilli(time.confirmedMillis());
  }
}
