package io.ottla.cluster.runtime;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.backup.BackupNames;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.listener.PortAllocator;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.RestoreRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates clusters, on the controller or the only node. Thread-safe.
 *
 * <p>A creation is one durable command to the {@link ClusterRegistry}, which is validated and
 * submitted under the provisioning lock. The cluster's reconciler completes it, also after a
 * restart. Requests wait for that without a lock.
 *
 * <p>Creating a cluster waits up to five seconds to learn whether the bucket has a live backup of
 * that name, and then proceeds. Cluster ids keep the objects apart in any case. The cluster {@code
 * main} is created unasked only if the bucket has answered, and has nothing to restore.
 */
public final class ClusterCreator {
  /** The name and log directory of the cluster that is created if none has been requested. */
  public static final String MAIN = "main";

  /** The default topic retention of any cluster, in hours. */
  public static final double RETENTION_HOURS = 168;

  private static final Logger LOG = LoggerFactory.getLogger(ClusterCreator.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final Deployment deployment;
  private final DeploymentConfig config;
  private final DeploymentMode mode;
  private final ClusterProvisioner provisioner;
  private final ClusterRegistry registry;

  /** The clusters that a request to this node has submitted, and still waits for. */
  private final Map<UUID, Creation> pending = new ConcurrentHashMap<>();

  /** Why {@link #createAtStartup} has not created a cluster so far. */
  private volatile Optional<String> startupFailure = Optional.empty();

  /**
   * The creation of a cluster.
   *
   * @param isSubmitted completes when the submission ends, with whether it succeeded
   */
  private record Creation(ClusterIdentity identity, CompletableFuture<Boolean> isSubmitted) {}

  ClusterCreator(
      Deployment deployment,
      DeploymentConfig config,
      DeploymentMode mode,
      ClusterProvisioner provisioner,
      ClusterRegistry registry) {
    this.deployment = deployment;
    this.config = config;
    this.mode = mode;
    this.provisioner = provisioner;
    this.registry = registry;
  }

  /** Implements {@link Deployment#createCluster}. */
  Cluster create(ClusterSpec spec) {
    mode.validateBrokerCount(spec.brokers());
    provisioner.checkNoBackup(spec, deployment.snapshot());
    return awaitReady(deployment.underProvisioningLock(() -> submit(spec)));
  }

  /**
   * Prepares for a request that adds a resource to a cluster: creates {@value #MAIN} if no cluster
   * exists, and waits for the requested cluster if it is being created. Fails with {@code
   * NOT_READY} if the bucket may have a cluster to restore.
   *
   * @param requested the cluster that the request names, if any
   * @throws UncheckedIOException if a disk operation fails
   */
  public void ensureCluster(Optional<String> requested) {
    if (!wouldCreate(requested)) {
      awaitPending(requested);
      return;
    }
    try {
      checkNothingToRestore();
      createMain();
      awaitPending(requested);
    } finally {
      deployment.find(MAIN).ifPresent(cluster -> cluster.locator().awaitPorts());
    }
  }

  /**
   * Creates {@value #MAIN} unless a cluster exists or the bucket may have one to restore. On a node
   * other than the controller, waits up to a minute for the controller to do so. After a temporary
   * failure, such as an unreachable bucket, returns and keeps trying in the background.
   *
   * @throws UncheckedIOException if a disk operation fails
   */
  public void createAtStartup() {
    if (attemptAtStartup()) {
      Thread.ofVirtual().name("create-cluster").start(this::retryAtStartup);
    }
  }

  /** Returns why {@link #createAtStartup} has failed, as long as there is no cluster. */
  public Optional<String> startupFailure() {
    return startupFailure.filter(_ -> hasNoCluster());
  }

  private void retryAtStartup() {
    try {
      do {
        LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
      } while (!deployment.isStopping() && attemptAtStartup());
    } catch (UncheckedIOException e) {
      LOG.error("cannot create the cluster main", e);
      startupFailure = Optional.of("a disk operation failed: see the log, and restart the server");
    }
  }

  /** Returns whether another attempt should follow. A backup in the bucket ends the attempts. */
  private boolean attemptAtStartup() {
    try {
      if (hasNoCluster()) {
        checkNothingToRestore();
        createMainOnController();
      }
      startupFailure = Optional.empty();
      return false;
    } catch (ServiceException e) {
      if (!startupFailure.equals(Optional.of(e.error().detail()))) {
        LOG.warn("cannot create the cluster main: {}", e.error().detail());
      }
      startupFailure = Optional.of(e.error().detail());
      return e.code().retriable() && !BackupNames.reportsBackup(e.error());
    }
  }

  private void createMainOnController() {
    long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
    while (hasNoCluster()) {
      if (deployment.nodes().map(nodes -> nodes.quorum().isController()).orElse(true)
          && deployment.featureLevel() != FeatureLevel.UNSET) {
        createMain();
        return;
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new ServiceException(
            ErrorCode.NOT_READY, "the controller has not created a cluster in time");
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /** Returns whether no cluster exists, not even one that is offline or not yet open here. */
  private boolean hasNoCluster() {
    return deployment.onlineClusters().isEmpty()
        && deployment.offlineClusters().isEmpty()
        && registry.replicatedClusters().isEmpty();
  }

  private boolean wouldCreate(Optional<String> requested) {
    return requested.orElse(MAIN).equals(MAIN) && hasNoCluster();
  }

  private void checkNothingToRestore() {
    try {
      config
          .settings()
          .bucket()
          .ifPresent(settings -> BackupNames.checkNothingToRestore(settings.bucket()));
    } catch (ServiceException e) {
      if (hasNoCluster()) { // The backup may be that of a concurrent request's cluster.
        throw e;
      }
    }
  }

  /** Creates {@value #MAIN}, unless a concurrent request has created any cluster first. */
  private void createMain() {
    try {
      // A new controller may not have applied the creations of the previous one yet.
      registry.confirmClusters(Optional.empty());
    } catch (ServiceException e) {
      if (deployment.underProvisioningLock(this::hasNoCluster)) {
        throw e;
      }
      return;
    }
    Optional<ClusterIdentity> submitted =
        deployment.underProvisioningLock(
            () -> hasNoCluster() ? Optional.of(submit(mainSpec())) : Optional.empty());
    submitted.ifPresent(this::awaitReady);
  }

  private ClusterSpec mainSpec() {
    return new ClusterSpec(
        MAIN,
        config.isDev() ? 1 : deployment.defaultBrokers(),
        MAIN,
        config.isDev() ? 1 : deployment.defaultPartitions(),
        RETENTION_HOURS,
        OptionalInt.empty(),
        OptionalInt.empty());
  }

  /**
   * Returns the metadata that {@value #MAIN} would start with, for validating a request before the
   * cluster is created. Its ids and addresses are placeholders. In a multi-node deployment it has
   * no limits, because they depend on the placement of its brokers.
   *
   * @param requested the cluster that the request names, if any
   * @return empty if {@link #ensureCluster} would create nothing
   */
  public Optional<ClusterView> preview(Optional<String> requested) {
    if (!wouldCreate(requested)) {
      return Optional.empty();
    }
    ClusterSpec spec = mainSpec();
    ClusterIdentity identity =
        provisioner.newIdentity(spec, Collections.nCopies(spec.brokers(), 1), Precedence.FIRST);
    StateLimits limits =
        deployment.nodes().isEmpty()
            ? provisioner.stateBudget().limitsOfNewCluster(spec.brokers())
            : StateLimits.UNLIMITED;
    ClusterView initialized =
        MetadataStateMachine.simulate(
                ClusterView.empty(), new MetadataCommand.InitializeCluster(identity))
            .view();
    return Optional.of(
        MetadataStateMachine.simulate(initialized, new MetadataCommand.SetLimits(limits)).view());
  }

  /** Validates, places and registers a new cluster. Requires the provisioning lock. */
  private ClusterIdentity submit(ClusterSpec spec) {
    if (deployment.isStopping()) {
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    }
    PortAllocator ports = mode.portAllocator(deployment.snapshot(), spec.name(), spec.brokers());
    checkConflicts(spec);
    config.reserve().checkFreeSpace(config.disk(), config.dataDirectories());
    spec.kafkaPort().ifPresent(ports::validate);
    deployment.restorer().checkNotRunning();
    List<Integer> nodes = place(spec);
    return register(
        provisioner.newIdentity(spec, nodes, precedenceOfCluster(spec.name())),
        nodes,
        spec.kafkaPort(),
        Optional.empty());
  }

  /** Returns the precedence of a cluster that is created or restored now. */
  Precedence precedenceOfCluster(String name) {
    Map<String, Precedence> existing = new LinkedHashMap<>();
    Stream.concat(
            deployment.onlineClusters().stream().map(Cluster::identity),
            registry.replicatedClusters().stream())
        .forEach(other -> existing.put(other.name(), other.precedence()));
    for (OfflineCluster damaged : deployment.snapshot().damaged()) {
      // It may be the default cluster. If its name is lost, the directory is the best guess.
      existing.putIfAbsent(damaged.name().orElse(damaged.logDirectory()), Precedence.FIRST);
    }
    return Precedence.after(existing, name);
  }

  /** Rejects a cluster that {@link #create} would reject at present, and creates nothing. */
  void check(ClusterSpec spec) {
    mode.validateBrokerCount(spec.brokers());
    provisioner.checkNoBackup(spec, deployment.snapshot());
    checkConflicts(spec);
  }

  private void checkConflicts(ClusterSpec spec) {
    ClusterList existing = deployment.snapshot();
    if (existing.find(spec.name()).isPresent()) {
      throw ServiceError.of(ErrorCode.CLUSTER_EXISTS, "cluster " + spec.name() + " already exists")
          .inField("name")
          .exception();
    }
    Optional<OfflineCluster> offline = existing.findOffline(spec.name());
    if (offline.isPresent()) {
      throw ClusterList.offlineError(offline.get());
    }
    existing.checkDirectoryUnused(spec.logDirectory());
    if (!mode.placesCells()) {
      provisioner.checkCapacity(spec, existing.clusters());
    }
  }

  /** Checks a new cluster for conflicts, and chooses its nodes. Requires the provisioning lock. */
  List<Integer> place(ClusterSpec spec) {
    try {
      checkConflicts(spec);
      provisioner.validateDirectory(spec.logDirectory());
      return registry.place(spec);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to create cluster " + spec.name(), e);
    }
  }

  /**
   * Submits the creation of a cluster that has been placed. Requires the provisioning lock. After a
   * success, the caller must release the lock and call {@link #awaitReady}.
   *
   * @param restore see {@link ClusterRegistry#create}
   */
  ClusterIdentity register(
      ClusterIdentity identity,
      List<Integer> nodes,
      OptionalInt kafkaPort,
      Optional<RestoreRecord> restore) {
    PortAllocator ports = mode.portAllocator(deployment.snapshot(), identity.name(), nodes.size());
    boolean isSubmitted = false;
    var creation = new Creation(identity, new CompletableFuture<>());
    pending.put(identity.clusterId(), creation);
    try {
      int portSetting = kafkaPort.orElseGet(() -> ports.defaultSetting(isDefault(identity)));
      registry.create(identity, nodes, portSetting, restore);
      isSubmitted = true;
      return identity;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to create cluster " + identity.name(), e);
    } finally {
      if (!isSubmitted) {
        pending.remove(identity.clusterId());
      }
      creation.isSubmitted().complete(isSubmitted);
    }
  }

  private static boolean isDefault(ClusterIdentity identity) {
    return identity.precedence().equals(Precedence.FIRST);
  }

  /** Returns whether a request to this node still waits for the cluster that it has created. */
  public boolean isPending(Cluster cluster) {
    return pending.containsKey(cluster.id());
  }

  private void awaitPending(Optional<String> requested) {
    for (Creation creation : pending.values()) {
      ClusterIdentity identity = creation.identity();
      if (requested.map(identity.name()::equals).orElse(isDefault(identity))
          && creation.isSubmitted().join()) {
        awaitReady(identity);
        return;
      }
    }
  }

  /** Waits until topics can be created in a cluster that has been registered. Holds no lock. */
  Cluster awaitReady(ClusterIdentity identity) {
    return awaitReady(identity.clusterId(), "cluster " + identity.name());
  }

  /**
   * Like {@link #awaitReady(ClusterIdentity)}, with the words that name the cluster in an error.
   */
  Cluster awaitReady(UUID id, String subject) {
    long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
    try {
      while (System.nanoTime() - deadlineNanos < 0) {
        Optional<String> failure =
            deployment.isStopping() || Thread.currentThread().isInterrupted()
                ? Optional.of("the server is stopping")
                : registry.creationFailure(id);
        if (failure.isPresent()) {
          throw notReady(subject, failure.get());
        }
        Optional<Cluster> cluster = deployment.snapshot().find(id);
        if (cluster.isEmpty()) {
          LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        } else if (ClusterProvisioner.awaitReady(cluster.get(), POLL_INTERVAL)) {
          registry.reconcilePeers();
          return cluster.get();
        }
      }
    } finally {
      pending.remove(id);
    }
    throw notReady(subject, "see GET /health/ready for the reason");
  }

  private static ServiceException notReady(String subject, String reason) {
    return new ServiceException(
        ErrorCode.NOT_READY, "%s was created, but is not ready: %s".formatted(subject, reason));
  }
}
