package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.BrokerDirectoryException;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ClusterCopies;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.NewerFormatException;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.maintenance.Reconciler;
import io.ottla.cluster.maintenance.ScrubThrottler;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.placement.NodeCapacity;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes the directories of clusters. After a crash at any point, the next start finds
 * a whole cluster or removes the rest. Used only by {@link Deployment}, under its formation lock.
 *
 * <p>A creation first takes a cluster number, which is never used again. Then {@code cluster.json}
 * gets the state {@code creating}, and the deployment lists the cluster. The brokers start and
 * agree on the identity, and {@code cluster.json} gets the state {@code ready}. A deletion first
 * sets the state {@code deleting}. Then the brokers end, and their files are removed. The
 * deployment removes the cluster from its list, and the cluster's own files are removed last. After
 * a crash, the next start removes a cluster in the state {@code creating} or {@code deleting}.
 */
final class ClusterProvisioner {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterProvisioner.class);
  private static final Duration FORMING_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SPREADING_TIMEOUT = Duration.ofSeconds(3);

  /** The most numbers that a restored cluster may skip, since no number is ever used again. */
  private static final int MOST_SKIPPED_NUMBERS = 1000;

  private final Disk disk;
  private final InstantSource clock;
  private final LogDirectories directories;
  private final ClusterFiles files;
  private final DeploymentFiles deployment;
  private final Deployment.Config config;
  private final ClientMemory clientMemory;
  private final ScrubThrottler scrubPace;
  private final IdleTracker activity;
  private final DeploymentMode mode;

  private ClusterProvisioner(
      Deployment.Config config,
      LogDirectories directories,
      ClusterFiles files,
      DeploymentFiles deployment,
      DeploymentMode mode) {
    this.mode = mode;
    this.disk = config.disk();
    this.clock = mode.clock();
    this.config = config;
    this.activity = mode.newIdleTracker();
    this.scrubPace = new ScrubThrottler(config.settings().scrubBytesPerSecond());
    this.clientMemory = new ClientMemory(config.settings().memory());
    this.directories = directories;
    this.files = files;
    this.deployment = deployment;
  }

  static ClusterProvisioner open(
      Deployment.Config config, LogDirectories directories, DeploymentMode mode)
      throws IOException {
    ClusterFiles files = new ClusterFiles(config.disk(), directories.dataDirectories());
    DeploymentFiles deployment =
        DeploymentFiles.open(config.disk(), directories.dataDirectories(), files);
    return new ClusterProvisioner(config, directories, files, deployment, mode);
  }

  /** The activity that all clusters share. */
  IdleTracker activity() {
    return activity;
  }

  /** Returns the memory that clients make all clusters use. */
  ClientMemory clientMemory() {
    return clientMemory;
  }

  /**
   * The contents of the data directories: clusters whose brokers are not started, and clusters that
   * are not served.
   */
  record Existing(List<Cluster> clusters, List<OfflineCluster> notServed) {}

  /**
   * Opens the clusters on disk, after it has removed half-created and half-deleted ones. A damaged
   * cluster does not prevent others from being served.
   *
   * @throws IOException when a newer build wrote a cluster, or a broker's data directory is not
   *     among those given
   */
  Existing existing() throws IOException {
    Map<ClusterFile, Base> opened = new LinkedHashMap<>();
    List<OfflineCluster> notServed = new ArrayList<>();
    Map<UUID, String> seen = new HashMap<>();
    for (String logDirectory : deployment.logDirectories()) {
      switch (files.read(logDirectory)) {
        case ClusterCopies.Damaged(String reason) ->
            notServed.add(damaged(logDirectory, Optional.empty(), reason));
        case ClusterCopies.Whole(ClusterFile file) -> {
          String other = seen.putIfAbsent(file.identity().clusterId(), logDirectory);
          if (other != null) {
            notServed.add(
                damaged(
                    logDirectory,
                    Optional.of(file.identity().name()),
                    "it is the same cluster as in log_directory " + other));
          } else {
            open(file, opened, notServed);
          }
        }
      }
    }
    notServed.addAll(unlisted());
    notServed.forEach(
        each ->
            LOG.warn(
                "cluster is not served, and nothing of it is touched: logDirectory={} state={}"
                    + " reason={}",
                each.logDirectory(),
                each.state(),
                each.reason()));
    List<Cluster> clusters = new ArrayList<>();
    opened.forEach((file, base) -> clusters.add(build(file.identity(), base)));
    return new Existing(clusters, List.copyOf(notServed));
  }

  private static OfflineCluster damaged(String logDirectory, Optional<String> name, String reason) {
    return new OfflineCluster(logDirectory, name, OfflineCluster.NotServedState.DAMAGED, reason);
  }

  private void open(ClusterFile file, Map<ClusterFile, Base> opened, List<OfflineCluster> notServed)
      throws IOException {
    ClusterIdentity identity = file.identity();
    if (file.state() != ClusterFile.ClusterStage.READY) {
      finishRemoval(file).ifPresent(notServed::add);
      return;
    }
    Base base = base(file);
    try {
      base.homes().open();
      opened.put(file, base);
    } catch (BrokerDirectoryException | NewerFormatException e) {
      throw e;
    } catch (IOException e) {
      notServed.add(damaged(identity.logDirectory(), Optional.of(identity.name()), e.toString()));
    }
  }

  /**
   * Continues a removal that a crash or an error interrupted. Returns the cluster if it still
   * cannot be removed.
   */
  private Optional<OfflineCluster> finishRemoval(ClusterFile file) {
    ClusterIdentity identity = file.identity();
    LOG.warn(
        "removing a cluster that was not whole: cluster={} state={}",
        identity.name(),
        file.state());
    try {
      remove(identity.logDirectory());
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(halfRemoved(identity, e));
    }
  }

  static OfflineCluster halfRemoved(ClusterIdentity identity, IOException failure) {
    return new OfflineCluster(
        identity.logDirectory(),
        Optional.of(identity.name()),
        OfflineCluster.NotServedState.DELETING,
        "it could not be removed whole, delete it again: " + failure);
  }

  /**
   * Returns the clusters on disk that the deployment does not list. Whole ones are left alone but
   * reported; half-created and half-deleted ones are removed.
   */
  private List<OfflineCluster> unlisted() throws IOException {
    List<OfflineCluster> found = new ArrayList<>();
    for (String logDirectory : files.searchIfPossible()) {
      if (deployment.logDirectories().contains(logDirectory)) {
        continue;
      }
      switch (files.read(logDirectory)) {
        case ClusterCopies.Damaged(String reason) ->
            found.add(
                new OfflineCluster(
                    logDirectory,
                    Optional.empty(),
                    OfflineCluster.NotServedState.UNLISTED,
                    reason));
        case ClusterCopies.Whole(ClusterFile file) -> {
          if (file.state() == ClusterFile.ClusterStage.READY) {
            found.add(
                new OfflineCluster(
                    logDirectory,
                    Optional.of(file.identity().name()),
                    OfflineCluster.NotServedState.UNLISTED,
                    "deployment.json does not list it; without deployment.json and"
                        + " deployment.copy the next start lists all clusters anew"));
          } else {
            finishRemoval(file).ifPresent(found::add);
          }
        }
      }
    }
    return found;
  }

  /** The directories of a cluster's brokers and the cluster's only clock. */
  private record Base(BrokerDirectories homes, ClusterClock clock) {}

  private Base base(ClusterFile file) {
    List<Path> given = directories.dataDirectories();
    ClusterClock clusterClock =
        ClusterClock.open(file.identity().name(), disk, file.mainDirectory(given), clock);
    BrokerDirectories.Storage storage =
        new BrokerDirectories.Storage(disk, clusterClock.clock(), given, mode.nodes().isPresent());
    return new Base(
        new BrokerDirectories(storage, file, ClusterLayout.groups(file.identity())), clusterClock);
  }

  /** Creates the cluster with this identity; its brokers are not started. */
  private Cluster build(ClusterIdentity identity, Base base) {
    return Cluster.open(
        identity,
        new ClusterContext(
            disk,
            base.clock(),
            config.settings(),
            clientMemory,
            config.reserve(),
            config.address(),
            activity,
            mode::newClusterMode),
        scrubPace,
        base.homes());
  }

  /**
   * Makes this node's part of a cluster that is spread over several nodes. Its brokers are not
   * started. The next start removes it, unless {@link BrokerDirectories#ready} is called first.
   *
   * @param beginsHere the brokers whose first home this node is
   * @param isLost whether they were here before, so that all their data comes from the others
   * @param kafkaPort the choice of its ports, as {@link KafkaPorts} has it
   */
  Cluster adopt(ClusterIdentity identity, IntPredicate beginsHere, boolean isLost, int kafkaPort)
      throws IOException {
    Optional<ServiceError> refusal = refusalOfDirectory(identity.logDirectory());
    if (refusal.isPresent()) {
      throw new IOException(refusal.get().detail());
    }
    for (Path directory : directories.clusterDirectories(identity.logDirectory())) {
      disk.deleteTree(directory);
    }
    if (identity.number() >= deployment.nextClusterNumber()) {
      deployment.takeNumber(identity.number());
    }
    Cluster cluster = build(identity, base(ClusterFile.creating(identity, kafkaPort)));
    cluster.homes().announce();
    deployment.add(identity.logDirectory());
    cluster.homes().create(beginsHere, isLost);
    return cluster;
  }

  /**
   * Forms a cluster and waits until its first topic can be created.
   *
   * @param kafkaPort the choice of its ports, as {@link KafkaPorts} has it
   */
  ServiceResult<Cluster> create(Deployment.WantedCluster wanted, int kafkaPort) throws IOException {
    Optional<ServiceError> refusal = refusalOfDirectory(wanted.logDirectory());
    if (refusal.isPresent()) {
      return ServiceResult.rejected(refusal.get());
    }
    for (Path directory : directories.clusterDirectories(wanted.logDirectory())) {
      disk.deleteTree(directory);
    }
    ClusterIdentity identity = identity(wanted, Collections.nCopies(wanted.brokers(), 1));
    deployment.takeNumber(identity.number());
    Cluster cluster = build(identity, base(ClusterFile.creating(identity, kafkaPort)));
    try {
      Optional<ServiceError> notFormed = form(cluster);
      if (notFormed.isPresent()) {
        cluster.close();
        remove(identity.logDirectory());
        return ServiceResult.rejected(notFormed.get());
      }
    } catch (IOException e) {
      cluster.close();
      throw e;
    }
    LOG.info(
        "cluster created: cluster={} brokers={} directory={}",
        identity.name(),
        wanted.brokers(),
        identity.logDirectory());
    return ServiceResult.ok(cluster);
  }

  /** Returns a refusal if a new cluster cannot have this log directory in this process. */
  Optional<ServiceError> refusalOfDirectory(String logDirectory) throws IOException {
    Optional<ServiceError> refusal = directories.refusalOf(logDirectory);
    if (refusal.isPresent()) {
      return refusal;
    }
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      if (!disk.list(directory).isEmpty() && !isLeftOver(logDirectory)) {
        return Optional.of(
            ServiceError.of(
                    ErrorCode.LOG_DIRECTORY_IN_USE,
                    "log_directory " + logDirectory + " exists and is not empty")
                .inField("log_directory"));
      }
    }
    return Optional.empty();
  }

  private Optional<ServiceError> form(Cluster cluster) throws IOException {
    cluster.homes().announce();
    deployment.add(cluster.identity().logDirectory());
    cluster.homes().create(_ -> true, false);
    cluster.start();
    if (awaitFormed(cluster, () -> true)) {
      cluster.homes().ready();
      return Optional.empty();
    }
    return Optional.of(
        ServiceError.of(
            ErrorCode.NOT_READY,
            "the cluster did not form in time: " + String.join("; ", cluster.reasonsNotReady())));
  }

  /**
   * Returns whether the directory holds a half-created or half-deleted cluster. A crash can leave
   * one that the deployment does not list.
   */
  private boolean isLeftOver(String logDirectory) throws IOException {
    return files.read(logDirectory) instanceof ClusterCopies.Whole(ClusterFile file)
        && file.state() != ClusterFile.ClusterStage.READY;
  }

  /**
   * Returns what this node offers to brokers. Each broker of a cell has the journals of three data
   * groups.
   */
  NodeCapacity room(String zone) {
    DiskSpace fullest = DiskSpace.UNBOUNDED;
    for (Path directory : directories.dataDirectories()) {
      try {
        DiskSpace space = disk.space(directory);
        fullest = space.usableBytes() < fullest.usableBytes() ? space : fullest;
      } catch (IOException e) {
        return NodeCapacity.UNKNOWN;
      }
    }
    int cell = ClusterLayout.CELL_BROKERS;
    return new NodeCapacity(
        zone,
        fullest.capacityBytes(),
        fullest.usableBytes(),
        Math.min(
            config.settings().memory().brokers() / cell,
            config.settings().maxGroupReplicas() / ClusterLayout.replicaCount(cell)));
  }

  /**
   * @param homes the node of each broker
   */
  ClusterIdentity identity(Deployment.WantedCluster wanted, List<Integer> homes) {
    long nowMs = clock.millis();
    List<BrokerIdentity> brokers = new ArrayList<>();
    for (int id = 1; id <= wanted.brokers(); id++) {
      NodeAddress address = addressOf(homes.get(id - 1));
      brokers.add(new BrokerIdentity(id, address.host(), address.port(), nowMs));
    }
    return new ClusterIdentity(
        UUID.randomUUID(),
        number(wanted),
        wanted.name(),
        wanted.logDirectory(),
        wanted.partitions(),
        wanted.retentionHours(),
        UUID.randomUUID(),
        brokers,
        nowMs,
        mode.nodes().isPresent() && wanted.brokers() > ClusterLayout.CELL_BROKERS,
        List.of());
  }

  private NodeAddress addressOf(int node) {
    return mode.addressOf(node)
        .orElseGet(() -> new NodeAddress(config.address().host(), config.address().port()));
  }

  /**
   * Returns the number that the cluster had before it was restored, unless another cluster may have
   * had this number since. Otherwise returns the next number.
   */
  private int number(Deployment.WantedCluster wanted) {
    int next = deployment.nextClusterNumber();
    int former = wanted.formerNumber().orElse(next);
    return former >= next && former - next <= MOST_SKIPPED_NUMBERS ? former : next;
  }

  /**
   * Waits until the first topic of a cluster can be created, and returns whether it can.
   *
   * @param leadsHere whether this process may still hope to lead the cluster
   */
  static boolean awaitFormed(Cluster cluster, BooleanSupplier leadsHere) {
    Reconciler reconciler = cluster.upkeep().reconciler();
    long deadlineNanos = System.nanoTime() + FORMING_TIMEOUT.toNanos();
    try {
      while (System.nanoTime() < deadlineNanos && leadsHere.getAsBoolean()) {
        long seen = reconciler.passes();
        cluster.initializeIfNew();
        if (cluster.reasonsNotReady().isEmpty()
            && cluster.viewIsCurrent()
            && cluster.view().topics().stream().allMatch(reconciler::isServed)) {
          cluster.awaitSpreadLeaders(SPREADING_TIMEOUT);
          return true;
        }
        // A pass follows each change of a leader or the view, and there is one each second.
        reconciler.awaitPassAfter(seen, deadlineNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /**
   * Ends a cluster and removes its files.
   *
   * @throws IOException when the cluster is not removed. It still runs if its homes are {@link
   *     BrokerDirectories#isReady ready}; otherwise it has ended, and {@link #remove} may be called
   *     again
   */
  void delete(Cluster cluster) throws IOException {
    try {
      cluster.homes().deleting();
    } catch (IOException e) {
      if (!cluster.homes().isReady()) {
        cluster.close();
      }
      throw e;
    }
    cluster.close();
    remove(cluster.identity().logDirectory());
    LOG.info("cluster deleted: cluster={}", cluster.name());
  }

  /**
   * Removes a cluster's files. The brokers' directories go first and the cluster's own files last,
   * so that after a crash they still tell the next start to finish.
   */
  void remove(String logDirectory) throws IOException {
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      for (Path entry : disk.list(directory)) {
        if (!ClusterFiles.isClusterFile(entry)) {
          disk.deleteTree(entry);
        }
      }
    }
    deployment.remove(logDirectory);
    for (Path directory : directories.clusterDirectories(logDirectory)) {
      disk.deleteTree(directory);
    }
  }
}
