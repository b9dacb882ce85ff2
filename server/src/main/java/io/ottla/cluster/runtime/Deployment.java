package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.layout.DeploymentLock;
import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.listener.PortChoice;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.ClusterProvisioner.Existing;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All clusters of this process, and the data directories that no other process may use.
 * Thread-safe.
 *
 * <p>The list of clusters is replaced as a whole and read without a lock. Creations and deletions
 * run one after the other. Only these two use cases take the lock {@code oneFormationAtATime}, and
 * each holds it from its start to its end.
 */
public final class Deployment implements TopicDirectory, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Deployment.class);

  private final DeploymentLock lock;
  private final ClusterProvisioner formation;
  private final ReentrantLock oneFormationAtATime = new ReentrantLock();
  private final Config config;
  private final DeploymentMode mode;
  private final ClusterRegistry registry;
  private volatile List<Cluster> clusters = List.of();
  private volatile List<OfflineCluster> notServed = List.of();

  private Deployment(
      DeploymentLock lock, ClusterProvisioner formation, Config config, DeploymentMode mode) {
    this.lock = lock;
    this.formation = formation;
    this.config = config;
    this.mode = mode;
    this.registry = mode.newRegistry(formation, this);
  }

  /**
   * The configuration of a deployment.
   *
   * @param dataDirectories absolute paths; missing directories are created
   * @param address the address in the descriptions of brokers
   * @param reserve the space that is kept free on each disk
   */
  public record Config(
      List<Path> dataDirectories,
      ServerAddress address,
      Disk disk,
      InstantSource clock,
      BrokerSettings settings,
      DiskReserve reserve) {
    /** Creates a configuration with the usual reserve, and no usual ports for Kafka's clients. */
    public Config(
        List<Path> dataDirectories,
        String host,
        int port,
        Disk disk,
        InstantSource clock,
        BrokerSettings settings) {
      this(
          dataDirectories,
          new ServerAddress(host, port, KafkaAddress.withoutUsualPort(host)),
          disk,
          clock,
          settings,
          DiskReserve.usual());
    }
  }

  /**
   * A request for a new cluster. Every value except the log directory is already checked.
   *
   * @param formerNumber the number that the cluster had, if it is restored from a backup
   * @param kafkaPort the ports that are asked for, as {@link KafkaPorts} has them; empty if nothing
   *     is said
   */
  public record WantedCluster(
      String name,
      int brokers,
      String logDirectory,
      int partitions,
      double retentionHours,
      OptionalInt formerNumber,
      OptionalInt kafkaPort) {}

  /** A topic with its cluster in this process. */
  public record FoundTopic(Cluster cluster, Topic topic) {}

  /**
   * Locks the data directories, removes half-created and half-deleted clusters, and starts the
   * brokers of all others. Does not wait for leaders.
   *
   * @throws IOException when a directory is in use, a newer build wrote there, or the list of
   *     clusters is uncertain. No broker is started then, and the message names a remedy
   */
  public static Deployment open(Config config) throws IOException {
    return open(config, Optional::empty);
  }

  /** Joins the other nodes of a deployment. */
  @FunctionalInterface
  public interface NodeJoiner {
    /** Returns the nodes; empty if there is only this one. May wait for the others. */
    Optional<Nodes> join() throws IOException;
  }

  /**
   * Opens a deployment as {@link #open(Config)} does.
   *
   * @param joining called once the data directories are locked
   */
  public static Deployment open(Config config, NodeJoiner joining) throws IOException {
    for (Path directory : config.dataDirectories()) {
      config.disk().createDirectoriesDurably(directory);
    }
    List<Path> real = new ArrayList<>();
    for (Path directory : config.dataDirectories()) {
      real.add(directory.toRealPath());
    }
    DeploymentLock lock = DeploymentLock.acquire(real);
    DeploymentMode mode = null;
    try {
      mode = chooseMode(config, real, joining);
      ClusterProvisioner formation =
          ClusterProvisioner.open(config, new LogDirectories(real), mode);
      Deployment deployment = new Deployment(lock, formation, config, mode);
      Existing existing = formation.existing();
      deployment.notServed = existing.notServed();
      for (Cluster cluster : existing.clusters()) {
        cluster.start();
        LOG.info("cluster opened: cluster={} brokers={}", cluster.name(), cluster.brokers().size());
      }
      deployment.clusters = sorted(existing.clusters());

      deployment.registry.start();
      return deployment;
    } catch (IOException | RuntimeException e) {
      if (mode != null) {
        mode.close();
      }
      lock.close();
      throw e;
    }
  }

  private static DeploymentMode chooseMode(Config config, List<Path> directories, NodeJoiner joiner)
      throws IOException {
    Optional<Nodes> nodes = joiner.join();
    if (nodes.isPresent()) {
      return new MultiNodeDeployment(config, nodes.get());
    }
    requireAlone(config, directories);
    return new SingleNodeDeployment(config);
  }

  /** Refuses to open one node of several as if it were the only one. */
  private static void requireAlone(Config config, List<Path> directories) throws IOException {
    Optional<NodeFile> node = new NodeFiles(config.disk(), directories.getFirst()).read();
    if (node.filter(NodeFile::hasDeployment).isPresent()) {
      throw new IOException(
          "%s belongs to node %d of a deployment of %d nodes: start it with --peer and --join"
              .formatted(directories.getFirst(), node.get().id(), node.get().nodes().size()));
    }
  }

  /** Takes another choice of ports for the brokers here. Called under the formation lock. */
  void listenOn(Cluster cluster, int kafkaPort) throws IOException {
    if (cluster.homes().kafkaPort() != kafkaPort) {
      cluster.homes().listenOn(kafkaPort);
      cluster.places().ports().choose(kafkaPort);
      activity().markActive();
    }
  }

  private static List<Cluster> sorted(List<Cluster> clusters) {
    return clusters.stream().sorted(Comparator.comparingInt(c -> c.identity().number())).toList();
  }

  /** The largest number of partitions that a topic can be given. */
  public int mostTopicPartitions() {
    return config.settings().mostTopicPartitions();
  }

  public ServiceResult<Cluster> createCluster(WantedCluster wanted) {
    oneFormationAtATime.lock();
    try {
      PortChoice ports = mode.portChoice(list(), wanted.name(), wanted.brokers());
      Optional<ServiceError> refusal =
          mode.validateBrokerCount(wanted.brokers())
              .or(() -> refusalOf(wanted))
              .or(() -> config.reserve().refusal(config.disk(), config.dataDirectories()))
              .or(() -> wanted.kafkaPort().stream().boxed().findAny().flatMap(ports::refusalOf));
      if (refusal.isPresent()) {
        return ServiceResult.rejected(refusal.get());
      }
      int kafkaPort = wanted.kafkaPort().orElseGet(ports::unasked);
      return registry.create(wanted, kafkaPort);
    } catch (IOException e) {
      throw new UncheckedIOException("cluster " + wanted.name() + " cannot be created", e);
    } finally {
      oneFormationAtATime.unlock();
    }
  }

  /**
   * Returns whether there is no cluster at all: none that is damaged, and none that the nodes have
   * only listed so far.
   */
  private boolean hasNoCluster() {
    return clusters.isEmpty() && notServed.isEmpty() && !registry.hasReplicatedClusters();
  }

  /** Runs a step if there is no cluster, while none is created otherwise. */
  public ServiceResult<Done> ifNoCluster(Supplier<ServiceResult<Done>> step) {
    oneFormationAtATime.lock();
    try {
      return hasNoCluster() ? step.get() : ServiceResult.ok(Done.DONE);
    } finally {
      oneFormationAtATime.unlock();
    }
  }

  /** Lists a cluster that is served from now on. Called under the formation lock. */
  void add(Cluster cluster) {
    List<Cluster> more = new ArrayList<>(clusters);
    more.add(cluster);
    clusters = sorted(more);
    activity().markActive();
  }

  /** Runs a step while no cluster is created or deleted otherwise. */
  void inFormation(Runnable step) {
    oneFormationAtATime.lock();
    try {
      step.run();
    } finally {
      oneFormationAtATime.unlock();
    }
  }

  /** Returns the nodes over which the deployment is spread; empty if there is only this one. */
  public Optional<Nodes> nodes() {
    return mode.nodes();
  }

  /** Returns the number of brokers of a cluster for which no number is asked. */
  public int usualBrokers() {
    return mode.defaultBrokers();
  }

  /** Returns the most brokers that a cluster can have here. */
  public int mostBrokers() {
    return mode.maxBrokers();
  }

  @Override
  public PeerQueries otherNodes() {
    return mode.peers();
  }

  private Optional<ServiceError> refusalOf(WantedCluster wanted) {
    if (find(wanted.name()).isPresent()) {
      return Optional.of(
          ServiceError.of(
                  ErrorCode.CLUSTER_EXISTS, "a cluster " + wanted.name() + " exists already")
              .inField("name"));
    }
    Optional<OfflineCluster> sameName = list().findNotServed(wanted.name());
    if (sameName.isPresent()) {
      return sameName.map(ClusterList::notServedRefusal);
    }
    Optional<ServiceError> inUse = list().directoryInUse(wanted.logDirectory());
    return inUse.isPresent() || mode.placesCells() ? inUse : refusalOfRoom(wanted);
  }

  private Optional<ServiceError> refusalOfRoom(WantedCluster wanted) {
    Optional<ServiceError> noMemory = formation.clientMemory().refusalOfBrokers(wanted.brokers());
    if (noMemory.isPresent()) {
      return noMemory;
    }
    int replicas = ClusterLayout.replicaCount(wanted.brokers());
    for (Cluster cluster : clusters) {
      replicas += ClusterLayout.replicaCount(cluster.brokers().size());
    }
    if (replicas > config.settings().maxGroupReplicas()) {
      return Optional.of(
          ServiceError.of(
              ErrorCode.TOO_MANY_CLUSTERS,
              "this process has room for "
                  + config.settings().maxGroupReplicas()
                  + " group replicas; with this cluster there would be "
                  + replicas));
    }
    return Optional.empty();
  }

  /**
   * Has the brokers of a cluster listen on other ports for Kafka's clients.
   *
   * @param kafkaPort the choice, as {@link KafkaPorts} has it; empty if nothing is to change
   */
  public ServiceResult<Cluster> alterCluster(String name, OptionalInt kafkaPort) {
    oneFormationAtATime.lock();
    try {
      ServiceResult<Cluster> found = readyCluster(Optional.of(name));
      if (kafkaPort.isPresent() && found instanceof ServiceResult.Ok<Cluster>(Cluster cluster)) {
        int wanted = kafkaPort.getAsInt();
        Optional<ServiceError> refusal =
            mode.portChoice(list(), name, cluster.brokers().size()).refusalOf(wanted);
        if (refusal.isPresent()) {
          return ServiceResult.rejected(refusal.get());
        }
        if (registry.listenOn(cluster, wanted)
            instanceof ServiceResult.Rejected<?>(ServiceError why)) {
          return ServiceResult.rejected(why);
        }
        listenOn(cluster, wanted);
      }
      return found;
    } catch (IOException e) {
      throw new UncheckedIOException("cluster " + name + " cannot be changed", e);
    } finally {
      oneFormationAtATime.unlock();
    }
  }

  public ServiceResult<Done> deleteCluster(String name) {
    oneFormationAtATime.lock();
    try {
      Optional<ServiceResult<Done>> agreed = registry.delete(name);
      if (agreed.orElse(null) instanceof ServiceResult.Rejected<Done> refused) {
        return refused;
      }
      Optional<Cluster> cluster = find(name);
      if (cluster.isEmpty()) {
        return agreed.isPresent() ? agreed.get() : removeAgain(name);
      }
      deleteShown(cluster.get());
      return ServiceResult.ok(Done.DONE);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cluster " + name + " cannot be deleted whole; delete it again", e);
    } finally {
      oneFormationAtATime.unlock();
    }
  }

  /**
   * Deletes a cluster, which is not listed in the meantime. If the deletion fails, the cluster or
   * the rest of it is listed again.
   */
  void deleteShown(Cluster cluster) throws IOException {
    List<Cluster> before = clusters;
    clusters = before.stream().filter(other -> other != cluster).toList();
    activity().markActive();
    try {
      formation.delete(cluster);
    } catch (IOException e) {
      if (cluster.homes().isReady()) {
        clusters = before;
      } else {
        show(ClusterProvisioner.halfRemoved(cluster.identity(), e));
      }
      throw e;
    }
  }

  void show(OfflineCluster more) {
    List<OfflineCluster> all = new ArrayList<>(notServed);
    all.removeIf(other -> other.logDirectory().equals(more.logDirectory()));
    all.add(more);
    notServed = List.copyOf(all);
  }

  /** Continues a deletion that has failed; other clusters that are not served are left alone. */
  private ServiceResult<Done> removeAgain(String name) throws IOException {
    Optional<OfflineCluster> left = list().findNotServed(name);
    if (left.isEmpty()) {
      return ClusterList.notFound(name);
    }
    if (left.get().state() != OfflineCluster.NotServedState.DELETING) {
      return ServiceResult.rejected(ClusterList.notServedRefusal(left.get()));
    }
    formation.remove(left.get().logDirectory());
    notServed =
        notServed.stream()
            .filter(other -> !other.logDirectory().equals(left.get().logDirectory()))
            .toList();
    return ServiceResult.ok(Done.DONE);
  }

  /** Returns the clusters that lie in the data directories and are not served. */
  public List<OfflineCluster> notServed() {
    return notServed;
  }

  /** Returns the disk that holds all files of the deployment. */
  public Disk disk() {
    return config.disk();
  }

  /** Returns all clusters of this process, in the order of their numbers. */
  public List<Cluster> all() {
    return clusters;
  }

  /** Returns the clusters as they are listed now. */
  private ClusterList list() {
    return new ClusterList(clusters, notServed);
  }

  Optional<Cluster> find(String name) {
    return list().find(name);
  }

  /** Returns the named cluster, or the only one. */
  public ServiceResult<Cluster> readyCluster(Optional<String> name) {
    return certain(name, () -> list().readyCluster(name));
  }

  /** Returns the topic, from the named cluster or from the only one that has it. */
  public ServiceResult<FoundTopic> readyTopic(Optional<String> cluster, String topic) {
    return certain(cluster, () -> list().readyTopic(cluster, topic));
  }

  /** Says that something is not found only if this node lacks no cluster that might have it. */
  private <T> ServiceResult<T> certain(Optional<String> cluster, Supplier<ServiceResult<T>> find) {
    ServiceResult<T> found = find.get();
    if (found instanceof ServiceResult.Rejected<T>(ServiceError refusal)
        && (refusal.code() == ErrorCode.CLUSTER_NOT_FOUND
            || refusal.code() == ErrorCode.TOPIC_NOT_FOUND)) {
      return provesClusters(cluster)
          ? find.get()
          : ServiceResult.rejected(
              ErrorCode.NOT_READY, "this node cannot say now which clusters there are");
    }
    return found;
  }

  @Override
  public boolean provesClusters(Optional<String> name) {
    return registry.provesClusters(name);
  }

  @Override
  public ServiceResult<ServingCluster> cluster(Optional<String> cluster) {
    return readyCluster(cluster).then(ServiceResult::ok);
  }

  @Override
  public ServiceResult<TopicRef> topic(Optional<String> cluster, String topic) {
    return readyTopic(cluster, topic)
        .then(found -> ServiceResult.ok(new TopicRef(found.cluster(), found.topic())));
  }

  @Override
  public Optional<ServingCluster> clusterOfId(long id) {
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
  public IdleTracker activity() {
    return formation.activity();
  }

  /** Ends every long poll that waits for events, since no more events are appended. */
  public void endWaits() {
    clusters.forEach(cluster -> cluster.waiters().end());
  }

  /** Ends every cluster cleanly and releases the data directories. */
  @Override
  public void close() throws IOException {
    registry.close();
    List<Thread> closing = new ArrayList<>();
    for (Cluster cluster : clusters) {
      closing.add(Thread.ofPlatform().name("close-" + cluster.name()).start(cluster::close));
    }
    for (Thread thread : closing) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    mode.close();
    lock.close();
  }
}
