package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.BrokerStorage;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.copy.TransferSource;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A simulated node that runs bootstrap and single-node migration on an in-memory disk until it is a
 * member of a deployment. Its broker directories contain only placeholder files.
 */
final class MigratingNode {
  private static final Path DATA_DIRECTORY = Path.of("/data").toAbsolutePath();

  private final NodeConfig config;
  private final Map<String, MigratingNode> nodesByAddress;
  private final SimulatedDisk disk = new SimulatedDisk();
  private final GuardedClock clock =
      GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());
  private NodeFile file;
  private Optional<SingleNodeMigration> migration = Optional.empty();

  MigratingNode(String address, List<String> joinList, Map<String, MigratingNode> nodesByAddress)
      throws IOException {
    this.nodesByAddress = nodesByAddress;
    this.config =
        new NodeConfig(
            address,
            address,
            joinList,
            Optional.empty(),
            "http://" + address,
            List.of(DATA_DIRECTORY),
            () -> "tokens",
            disk,
            DiskReserve.automatic(),
            InstantSource.system(),
            ReplicationSettings.production(),
            NodeConfig.NodePolicy.DEFAULT);
    disk.createDirectoriesDurably(DATA_DIRECTORY);
    file = files().open();
  }

  String address() {
    return config.peerAddress();
  }

  boolean isMember() {
    return file.hasDeployment();
  }

  private NodeFiles files() {
    return new NodeFiles(disk, DATA_DIRECTORY);
  }

  /** Simulates a process start with {@code --peer} and {@code --join}. */
  void start() throws IOException {
    migration = Optional.empty();
    file = files().open();
    migration = isMember() ? Optional.empty() : Optional.of(SingleNodeMigration.open(config));
    if (isMember()) {
      SingleNodeMigration.finish(config, file);
    }
  }

  /** Runs one iteration of the loop in which a node waits to become a member. */
  void step(Map<String, NodeStatus> statuses) throws IOException {
    if (migration.isEmpty()) {
      return;
    }
    var bootstrap = new DeploymentBootstrap(config, files(), migration.get());
    if (bootstrap.step(file, statuses) instanceof DeploymentBootstrap.Joined joined) {
      file = joined.file();
    }
    if (isMember()) {
      migration = Optional.empty();
      SingleNodeMigration.finish(config, file);
      return;
    }
    try {
      migration.get().copy(statuses, this::connect, () -> false, _ -> {});
    } catch (SourceUnavailableException e) {
      // The next step retries.
    }
  }

  /** Signals that the source node no longer serves the transfer that its last status advertised. */
  private static final class SourceUnavailableException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private TransferSource connect(String address, UUID deployment)
      throws SourceUnavailableException {
    return nodesByAddress
        .get(address)
        .migration
        .filter(remote -> remote.status().proposedDeploymentId().equals(deployment))
        .flatMap(SingleNodeMigration::source)
        .orElseThrow(SourceUnavailableException::new);
  }

  void failPowerAfter(int operations) {
    disk.failPowerAfter(operations);
  }

  /**
   * Injects a power failure at a random point of a step, then restarts. The restart may be
   * interrupted by further power failures.
   */
  void losePower(Map<String, NodeStatus> statuses, SplittableRandom random) throws IOException {
    disk.failPowerAfter(random.nextInt(random.nextBoolean() ? 20 : 400));
    try {
      step(statuses);
    } catch (SimulatedDisk.PowerFailureException e) {
      // Expected: the node restarts below.
    }
    restart(random);
  }

  void restart(SplittableRandom random) throws IOException {
    for (int failuresLeft = random.nextInt(3); ; failuresLeft--) {
      disk.powerCycle(new Random(random.nextLong()));
      if (failuresLeft > 0) {
        disk.failPowerAfter(random.nextInt(60));
      }
      try {
        start();
        if (failuresLeft <= 0) {
          return;
        }
      } catch (SimulatedDisk.PowerFailureException e) {
        // Expected: the loop restarts the node again.
      }
    }
  }

  NodeStatus status() {
    return new NodeStatus(
        file.uuid(),
        file.deploymentId(),
        file.nodes(),
        file.replaced(),
        file.incarnations(),
        config.joinAddresses(),
        List.of(),
        List.of(),
        config.url(),
        /* requiresAuthentication= */ false,
        /* safeMode= */ false,
        Build.CURRENT,
        QuorumStatus.NONE,
        migration.map(SingleNodeMigration::status).orElse(MigrationStatus.NONE),
        BrokersStatus.NONE);
  }

  /** Records that the node with the given id has been replaced. */
  void recordReplacement(int node, MigratingNode replacement) {
    List<UUID> nodes = new ArrayList<>(file.nodes());
    nodes.set(node - 1, replacement.file.uuid());
    file = file.memberOf(file.deploymentId(), nodes, List.of(node));
  }

  /** Records a claim in the files of the standalone server. */
  void claim(TopicClaims.Claim claim) throws IOException {
    List<Path> directories = List.of(DATA_DIRECTORY);
    DeploymentFiles.open(disk, directories, new ClusterFiles(disk, directories)).claim(claim);
  }

  /** Returns the view that the controller quorum would start with if this node were the source. */
  DeploymentView proposedView() throws IOException {
    return BootstrapState.read(disk, DATA_DIRECTORY, status().migration().proposedDeploymentId())
        .orElseThrow();
  }

  void createCluster(String logDirectory, int number, int brokers) throws IOException {
    List<BrokerIdentity> identities = new ArrayList<>();
    for (int id = 1; id <= brokers; id++) {
      identities.add(new BrokerIdentity(id, "127.0.0.1", 8080, 0));
    }
    ClusterIdentity identity =
        new ClusterIdentity(
            UUID.randomUUID(),
            number,
            logDirectory.replace("deep/", ""),
            logDirectory,
            3,
            168,
            UUID.randomUUID(),
            identities,
            0,
            false,
            List.of(),
            Optional.empty(),
            Precedence.FIRST);
    ClusterFiles files = new ClusterFiles(disk, List.of(DATA_DIRECTORY));
    DeploymentFiles deployment = DeploymentFiles.open(disk, List.of(DATA_DIRECTORY), files);
    deployment.reserveClusterNumber(Math.max(number, deployment.nextClusterNumber()));
    BrokerDirectories directories =
        directories(ClusterFile.creating(identity, KafkaPorts.NONE), OptionalInt.empty());
    directories.markCreating();
    deployment.add(logDirectory);
    directories.create(_ -> true, false);
    directories.markReady();
    for (int id = 1; id <= brokers; id++) {
      Path broker = directories.directory(id);
      disk.createDirectoriesDurably(broker.resolve("raft/group/sm"));
      disk.createDirectoriesDurably(broker.resolve("topics/t-0"));
      write(broker.resolve("raft/group/vote"), "vote of " + id);
      write(broker.resolve("topics/t-0/0.log"), "events of " + id);
    }
  }

  private void write(Path path, String text) throws IOException {
    disk.writeDurably(path, text.getBytes(StandardCharsets.UTF_8));
  }

  private BrokerDirectories directories(ClusterFile cluster, OptionalInt nodeId) {
    return new BrokerDirectories(
        storage(nodeId), cluster, ClusterLayout.groups(cluster.identity()));
  }

  private BrokerStorage storage(OptionalInt nodeId) {
    return new BrokerStorage(disk, clock, List.of(DATA_DIRECTORY), nodeId.isPresent());
  }

  private ClusterFile clusterFile(String logDirectory) throws IOException {
    return ((ClusterFiles.ReadResult.Intact)
            new ClusterFiles(disk, List.of(DATA_DIRECTORY)).read(logDirectory))
        .file();
  }

  /**
   * Simulates a standalone run that changes votes and segments, then restarts in multi-node mode.
   *
   * @return false, without any effect, if the node already belongs to a deployment
   */
  boolean tryRunStandalone(SplittableRandom random) throws IOException {
    if (files().open().hasDeployment()) {
      return false;
    }
    for (String cluster : List.of("c1", "deep/c2")) {
      BrokerDirectories directories = directories(clusterFile(cluster), OptionalInt.empty());
      directories.open();
      for (int id = 1; id <= 3; id++) {
        directories.prepare(id, Set.of());
        Path broker = directories.directory(id);
        write(broker.resolve("raft/group/vote"), "vote " + random.nextInt());
        write(broker.resolve("topics/t-0/%d.log".formatted(random.nextInt(3))), "more");
        disk.delete(broker.resolve("topics/t-0/1.log"));
        disk.forceDirectory(broker.resolve("topics/t-0"));
      }
    }
    start();
    return true;
  }

  /**
   * Opens a cluster in multi-node mode and returns the ids of the brokers that may run on this
   * node.
   */
  List<Integer> openCluster(String cluster) throws IOException {
    OptionalInt nodeId = OptionalInt.of(file.id());

    BrokerDirectories directories = directories(clusterFile(cluster), nodeId);
    directories.open();
    for (int id = 1; id <= 3; id++) {
      if (id != file.id()) {
        directories.quarantine(id, "moved-to-node-" + id); // Mimics AssignmentReconciler.
      }
    }
    return directories.prepare(file.id(), Set.of()) ? List.of(file.id()) : List.of();
  }

  Optional<DeploymentView> bootstrapView() throws IOException {
    return BootstrapState.read(disk, DATA_DIRECTORY, file.deploymentId());
  }

  void deleteBroker(String broker) throws IOException {
    disk.deleteTree(DATA_DIRECTORY.resolve(broker));
  }

  /**
   * Returns the broker directories that are at their regular paths, such as {@code c1/broker-2}.
   */
  List<String> listBrokers() throws IOException {
    List<String> names = new ArrayList<>();
    for (String cluster : new ClusterFiles(disk, List.of(DATA_DIRECTORY)).search()) {
      for (Path child : disk.list(DATA_DIRECTORY.resolve(cluster))) {
        if (child.getFileName().toString().matches("broker-[1-9]")) {
          names.add(cluster + "/" + child.getFileName());
        }
      }
    }
    return names;
  }

  /** Returns the file contents of each local broker directory, by broker and relative path. */
  Map<String, Map<String, String>> brokerContents() throws IOException {
    Map<String, Map<String, String>> contents = new HashMap<>();
    for (String broker : listBrokers()) {
      contents.put(broker, readTree(DATA_DIRECTORY.resolve(broker)));
    }
    return contents;
  }

  /**
   * Returns the contents of those given broker directories that this node could open on startup,
   * either standalone or as a current or designated member of a deployment.
   */
  Map<String, Map<String, String>> openableBrokers(Set<String> brokers) throws IOException {
    NodeFile nodeFile = eventualNodeFile();
    Map<String, Map<String, String>> contents = new HashMap<>();
    for (String broker : brokers) {
      Path directory = brokerDirectory(nodeFile, broker);
      boolean isLocal = !nodeFile.hasDeployment() || broker.endsWith("-" + nodeFile.id());
      if (isLocal && disk.exists(directory)) {
        contents.put(broker, readTree(directory));
      }
    }
    return contents;
  }

  /**
   * Returns the node file that this node will have after it joins a deployment that already lists
   * it, or else its current file.
   */
  private NodeFile eventualNodeFile() throws IOException {
    NodeFile nodeFile = files().read().orElseThrow();
    for (MigratingNode peer : nodesByAddress.values()) {
      NodeFile peerFile = peer.files().read().orElseThrow();
      if (!nodeFile.hasDeployment() && peerFile.nodes().contains(nodeFile.uuid())) {
        return nodeFile.memberOf(peerFile.deploymentId(), peerFile.nodes(), peerFile.replaced());
      }
    }
    return nodeFile;
  }

  /**
   * Returns the directory that startup would use for a broker: a completed copy that has yet to be
   * renamed, or else the regular directory.
   */
  private Path brokerDirectory(NodeFile nodeFile, String broker) throws IOException {
    Path copy =
        DATA_DIRECTORY.resolve(".complete-%s-%d".formatted(nodeFile.deploymentId(), nodeFile.id()));
    return disk.exists(copy.resolve(broker))
        ? copy.resolve(broker)
        : DATA_DIRECTORY.resolve(broker);
  }

  private Map<String, String> readTree(Path directory) throws IOException {
    Map<String, String> files = new TreeMap<>();
    collectFiles(files, directory, directory);
    return files;
  }

  private void collectFiles(Map<String, String> files, Path root, Path path) throws IOException {
    try {
      List<Path> children = disk.list(path);
      files.put(root.relativize(path) + "/", "");
      for (Path child : children) {
        collectFiles(files, root, child);
      }
    } catch (NotDirectoryException e) {
      files.put(
          root.relativize(path).toString(), new String(disk.readAll(path), StandardCharsets.UTF_8));
    }
  }

  void setFeatureLevel(int level) throws IOException {
    List<Path> directories = List.of(DATA_DIRECTORY);
    DeploymentFiles.open(disk, directories, new ClusterFiles(disk, directories))
        .setFeatureLevel(level);
  }
}
