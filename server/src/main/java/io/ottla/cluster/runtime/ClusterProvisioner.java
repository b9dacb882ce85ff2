package io.ottla.cluster.runtime;

import io.ottla.cluster.backup.BackupNames;
import io.ottla.cluster.backup.restore.RestoreStaging;
import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.BrokerStorage;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ReadResult;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.maintenance.Reconciler;
import io.ottla.cluster.maintenance.ScrubThrottler;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterClock;
import io.ottla.cluster.runtime.cluster.ClusterContext;
import io.ottla.cluster.runtime.cluster.MachineIdentity;
import io.ottla.cluster.runtime.cluster.StateBudget;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClockExchange;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.segment.SegmentCache;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes cluster directories. After a crash at any point, the next startup either
 * finds a complete cluster or removes its remains. Used only under the provisioning lock of {@link
 * Deployment}.
 *
 * <p>Creation allocates a cluster number, which is never reused, writes {@code cluster.json} in the
 * state {@code creating}, and adds the cluster to the deployment's list. Once the brokers have
 * created their journals, the state becomes {@code ready}, and the cluster is permanent.
 *
 * <p>Deletion sets the state {@code deleting}, stops the brokers, removes their files, removes the
 * cluster from the deployment's list, and finally removes the cluster-level files.
 *
 * <p>At startup, {@link ClusterLoader} removes any cluster in the state {@code creating} or {@code
 * deleting}.
 */
final class ClusterProvisioner {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterProvisioner.class);
  private static final Duration PREFERRED_LEADER_TIMEOUT = Duration.ofSeconds(3);
  private static final String CACHE_DIRECTORY = ".segment-cache";

  /**
   * Limits how many cluster numbers a restore may skip, because skipped numbers can never be used.
   */
  private static final int MAX_SKIPPED_NUMBERS = 1000;

  private final Disk disk;
  private final InstantSource clock;
  private final LogDirectories directories;
  private final ClusterFiles files;
  private final DeploymentFiles deploymentFiles;
  private final DeploymentConfig config;
  private final StateBudget stateBudget;
  private final SegmentCache segmentCache;
  private final ScrubThrottler scrubThrottler;
  private final IdleTracker idleTracker = new IdleTracker();
  private final IdleTracker controlPlaneTracker = idleTracker.newChild();
  private final DeploymentMode mode;
  private final RestoreStaging restoreStaging;

  private ClusterProvisioner(
      DeploymentConfig config,
      LogDirectories directories,
      ClusterFiles files,
      DeploymentFiles deploymentFiles,
      DeploymentMode mode,
      SegmentCache segmentCache) {
    this.mode = mode;
    this.segmentCache = segmentCache;
    this.disk = config.disk();
    this.clock = mode.clock();
    this.config = config;
    this.scrubThrottler = new ScrubThrottler(config.settings().scrubBytesPerSecond());
    this.stateBudget = new StateBudget(config.settings().memory());
    this.directories = directories;
    this.files = files;
    this.deploymentFiles = deploymentFiles;
    this.restoreStaging =
        new RestoreStaging(
            disk,
            config.reserve(),
            directories.dataDirectories(),
            config.settings().bucket().map(BucketSettings::bucket),
            stateBudget::freeStateBytes);
  }

  static ClusterProvisioner open(
      DeploymentConfig config, LogDirectories directories, DeploymentMode mode) throws IOException {
    ClusterFiles files = new ClusterFiles(config.disk(), directories.dataDirectories());
    DeploymentFiles deploymentFiles =
        DeploymentFiles.open(config.disk(), directories.dataDirectories(), files);
    return new ClusterProvisioner(
        config, directories, files, deploymentFiles, mode, openSegmentCache(config));
  }

  /** Opens the process's cache of offloaded segments, in its first data directory. */
  private static SegmentCache openSegmentCache(DeploymentConfig config) throws IOException {
    long capacityBytes = config.settings().bucket().map(BucketSettings::cacheBytes).orElse(0L);
    return SegmentCache.open(
        config.disk(),
        config.dataDirectories().getFirst().resolve(CACHE_DIRECTORY),
        SegmentCache.Config.of(capacityBytes));
  }

  /** Returns a meter of this node's capacity for brokers. */
  CapacityMeter newCapacityMeter() {
    return new CapacityMeter(
        disk,
        config.reserve(),
        directories.dataDirectories(),
        config.settings(),
        stateBudget,
        idleTracker);
  }

  RestoreStaging restoreStaging() {
    return restoreStaging;
  }

  DeploymentFiles deploymentFiles() {
    return deploymentFiles;
  }

  /** Returns the tracker of all activity in all clusters. */
  IdleTracker idleTracker() {
    return idleTracker;
  }

  IdleTracker controlPlaneTracker() {
    return controlPlaneTracker;
  }

  /** Returns the state budget shared by all clusters. */
  StateBudget stateBudget() {
    return stateBudget;
  }

  /** Returns the loader of the clusters that exist at startup. */
  ClusterLoader loader() {
    return new ClusterLoader(this, files, deploymentFiles, mode.nodes().isPresent());
  }

  /** A cluster's broker directories, and its single clock instance. */
  record ClusterStorage(BrokerDirectories brokerDirectories, ClusterClock clock) {}

  ClusterStorage openStorage(ClusterFile file) {
    List<Path> dataDirectories = directories.dataDirectories();
    ClusterClock clusterClock =
        ClusterClock.open(
            file.identity(),
            disk,
            file.mainDirectory(dataDirectories),
            clock,
            mode.nodes().map(Nodes::guardedClocks).orElseGet(GuardedClockExchange::new));
    BrokerStorage storage =
        new BrokerStorage(disk, clusterClock.clock(), dataDirectories, mode.nodes().isPresent());
    return new ClusterStorage(
        new BrokerDirectories(storage, file, ClusterLayout.groups(file.identity())), clusterClock);
  }

  /** Returns the hosts under which Kafka clients and other nodes reach this server. */
  private List<String> addresses() {
    return Stream.concat(
            config.address().kafka().advertised().stream().map(AdvertisedAddress::host),
            mode.nodes().map(Nodes::peerHost).stream())
        .toList();
  }

  /** Returns this node's copy of the latest restores. Never blocks. */
  RestoreLog restores() {
    return mode.nodes()
        .map(nodes -> nodes.quorum().latestView().restores())
        .orElseGet(deploymentFiles::restores);
  }

  private int featureLevel() {
    return mode.nodes()
        .map(nodes -> nodes.quorum().latestView().topology().featureLevel())
        .orElseGet(deploymentFiles::featureLevel);
  }

  /** Creates the runtime of a cluster, without starting its brokers. */
  Cluster build(ClusterIdentity identity, ClusterStorage clusterStorage) {
    return Cluster.open(
        identity,
        new ClusterContext(
            disk,
            clusterStorage.clock(),
            config.settings(),
            stateBudget,
            segmentCache,
            config.reserve(),
            config.address(),
            MachineIdentity.read(Path.of("/"), System.getenv(), addresses()),
            idleTracker.newChild(),
            controlPlaneTracker,
            mode.nodes().isPresent(),
            mode.peers(),
            this::restores,
            this::featureLevel,
            config.nameReservations(),
            config.safeMode(mode.nodes()),
            config.authentication(),
            mode::newClusterMode),
        scrubThrottler,
        clusterStorage.brokerDirectories());
  }

  /**
   * Creates the local directories of a multi-node cluster, without starting its brokers. The next
   * startup removes them unless {@link BrokerDirectories#markReady} has been called.
   *
   * @param isInitiallyLocal tests whether a broker's initial assignment is to this node
   * @param isDataLost whether those brokers existed here before, so that they must be rebuilt from
   *     other replicas
   * @param kafkaPort the Kafka port setting, as defined by {@link KafkaPorts}
   */
  Cluster provisionLocal(
      ClusterIdentity identity, IntPredicate isInitiallyLocal, boolean isDataLost, int kafkaPort)
      throws IOException {
    try {
      validateDirectory(identity.logDirectory());
    } catch (ServiceException e) {
      throw new IOException(e.getMessage(), e);
    }
    Cluster cluster = buildNew(identity, kafkaPort);
    createDirectories(cluster, isInitiallyLocal, isDataLost);
    return cluster;
  }

  /** Removes the remains of an earlier attempt, and reserves the cluster's number. */
  private Cluster buildNew(ClusterIdentity identity, int kafkaPort) throws IOException {
    uninstallIfIncomplete(identity.logDirectory());
    for (Path directory : directories.clusterDirectories(identity.logDirectory())) {
      disk.deleteTree(directory);
    }
    deploymentFiles.reserveClusterNumber(identity.number());
    return build(identity, openStorage(ClusterFile.creating(identity, kafkaPort)));
  }

  /**
   * Saves the brokers of a restored cluster whose creation was interrupted, for the next attempt.
   */
  private void uninstallIfIncomplete(String logDirectory) throws IOException {
    if (files.read(logDirectory) instanceof ReadResult.Intact(ClusterFile file)
        && file.state() == ClusterFile.ClusterStage.CREATING) {
      restoreStaging.uninstall(file.identity());
    }
  }

  private void createDirectories(Cluster cluster, IntPredicate isLocal, boolean isDataLost)
      throws IOException {
    cluster.brokerDirectories().markCreating();
    deploymentFiles.add(cluster.identity().logDirectory());
    boolean isRestored = cluster.identity().restore().isPresent();
    if (isRestored) {
      restoreStaging.install(cluster.identity(), isLocal);
    }
    // A restored broker never starts as an empty voter: without its files, it is rebuilt.
    cluster.brokerDirectories().create(isLocal, isDataLost || isRestored);
  }

  /**
   * Creates a single-node cluster, and starts its brokers. Does not wait for leader elections.
   *
   * @param kafkaPort the Kafka port setting, as defined by {@link KafkaPorts}
   */
  Cluster create(ClusterIdentity identity, int kafkaPort) throws IOException {
    Cluster cluster = buildNew(identity, kafkaPort);
    try {
      createDirectories(cluster, _ -> true, false);
      if (identity.restore().isPresent()) {
        // Order matters: only brokers that have never started can be uninstalled.
        cluster.brokerDirectories().markReady();
        cluster.start();
      } else {
        // Order matters: after a restart, a ready broker without journals has lost its data.
        cluster.start();
        cluster.brokerDirectories().markReady();
      }
    } catch (IOException e) {
      cluster.close();
      throw e;
    }
    LOG.info(
        "cluster created: cluster={} brokers={} directory={}",
        identity.name(),
        identity.brokers().size(),
        identity.logDirectory());
    return cluster;
  }

  /** Throws if a single server has no memory for another cluster besides these. */
  void checkCapacity(ClusterSpec spec, List<Cluster> clusters) {
    stateBudget.checkNewCluster(spec.brokers());
    int replicas = ClusterLayout.replicaCount(spec.brokers());
    for (Cluster cluster : clusters) {
      replicas += ClusterLayout.replicaCount(cluster.brokers().size());
    }
    if (replicas > config.settings().maxGroupReplicas()) {
      throw new ServiceException(
          ErrorCode.TOO_MANY_CLUSTERS,
          "this process has capacity for "
              + config.settings().maxGroupReplicas()
              + " group replicas; with this cluster there would be "
              + replicas);
    }
  }

  /** Throws if a new cluster would take the name of one that should be restored instead. */
  void checkNoBackup(ClusterSpec spec, ClusterList existing) {

    if (existing.find(spec.name()).isEmpty()) {
      config
          .settings()
          .bucket()
          .ifPresent(settings -> BackupNames.checkUnused(settings.bucket(), spec.name()));
    }
  }

  /** Throws if a new cluster cannot use this log directory on this node. */
  void validateDirectory(String logDirectory) throws IOException {
    directories.validate(logDirectory);
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      if (!disk.list(directory).isEmpty() && !hasIncompleteCluster(logDirectory)) {
        throw ServiceError.of(
                ErrorCode.LOG_DIRECTORY_IN_USE,
                "log_directory " + logDirectory + " exists and is not empty")
            .inField("log_directory")
            .exception();
      }
    }
  }

  /**
   * Returns whether the directory contains a partially created or deleted cluster. A crash can
   * leave one that the deployment does not list.
   */
  private boolean hasIncompleteCluster(String logDirectory) throws IOException {
    return files.read(logDirectory) instanceof ReadResult.Intact(ClusterFile file)
        && file.state() != ClusterFile.ClusterStage.READY;
  }

  /** Returns whether a log directory is missing or empty in all data directories. */
  boolean hasNoFiles(String logDirectory) throws IOException {
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      if (!disk.list(directory).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Creates the identity of a new cluster.
   *
   * @param assignedNodes the assigned node of each broker
   */
  ClusterIdentity newIdentity(
      ClusterSpec spec, List<Integer> assignedNodes, Precedence precedence) {
    long nowMs = clock.millis();
    List<BrokerIdentity> brokers = new ArrayList<>();
    for (int id = 1; id <= spec.brokers(); id++) {
      NodeAddress address = addressOf(assignedNodes.get(id - 1));
      brokers.add(new BrokerIdentity(id, address.host(), address.port(), nowMs));
    }
    return new ClusterIdentity(
        UUID.randomUUID(),
        chooseNumber(spec),
        spec.name(),
        spec.logDirectory(),
        spec.partitions(),
        spec.retentionHours(),
        UUID.randomUUID(),
        brokers,
        nowMs,
        mode.nodes().isPresent() && spec.brokers() > ClusterLayout.CELL_BROKERS,
        List.of(),
        Optional.empty(),
        precedence);
  }

  private NodeAddress addressOf(int node) {
    return mode.addressOf(node)
        .orElseGet(() -> new NodeAddress(config.address().host(), config.address().port()));
  }

  /**
   * Returns a restored cluster's original number if no other cluster can have used it and not too
   * many numbers are skipped. Otherwise returns the next free number.
   */
  private int chooseNumber(ClusterSpec spec) {
    int next = deploymentFiles.nextClusterNumber();
    int original = spec.originalNumber().orElse(next);
    return original >= next && original - next <= MAX_SKIPPED_NUMBERS ? original : next;
  }

  /**
   * Blocks until topics can be created in a new cluster.
   *
   * @return false if the wait timed out or was interrupted
   */
  static boolean awaitReady(Cluster cluster, Duration timeout) {
    Reconciler reconciler = cluster.maintenance().reconciler();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      while (System.nanoTime() - deadlineNanos < 0) {
        long passCount = reconciler.completedPasses();
        if (cluster.reasonsNotReady().isEmpty()
            && cluster.isViewCurrent()
            && cluster.view().topics().stream().allMatch(reconciler::isServed)) {
          cluster.awaitPreferredLeaders(PREFERRED_LEADER_TIMEOUT);
          return true;
        }
        // The reconciler runs after each leader or metadata change, and once per second.
        reconciler.awaitPassAfter(passCount, deadlineNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /**
   * Closes a cluster and removes its files.
   *
   * @throws IOException if the removal fails. The cluster is still running if its directories are
   *     {@link BrokerDirectories#isReady ready}; otherwise it is closed, and {@link #remove} may be
   *     retried
   */
  void delete(Cluster cluster) throws IOException {
    try {
      cluster.brokerDirectories().markDeleting();
    } catch (IOException e) {
      if (!cluster.brokerDirectories().isReady()) {
        cluster.close();
      }
      throw e;
    }
    cluster.close();
    cluster.backup().recordDeletion();
    remove(cluster.identity().logDirectory());
    LOG.info("cluster deleted: cluster={}", cluster.name());
  }

  /**
   * Removes a cluster's files. The cluster-level files are removed last, so that after a crash the
   * next startup finds them and completes the removal.
   */
  void remove(String logDirectory) throws IOException {
    uninstallIfIncomplete(logDirectory);
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      for (Path entry : disk.list(directory)) {
        if (!ClusterFiles.isClusterFile(entry)) {
          disk.deleteTree(entry);
        }
      }
    }
    deploymentFiles.remove(logDirectory);
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      disk.deleteTree(directory);
    }
  }
}
