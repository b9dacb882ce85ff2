package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.reassignment.TransferSource;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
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
 * A node on a disk in memory, with all that it does until it belongs to a deployment. Its brokers
 * are files that nobody else understands.
 */
final class GrowingNode {
  private static final Path HOME = Path.of("/data").toAbsolutePath();

  private final NodeConfig config;
  private final Map<String, GrowingNode> others;
  private final SimulatedDisk disk = new SimulatedDisk();
  private final GuardedClock clock =
      GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());
  private NodeFile file;
  private Optional<SingleNodeMigration> growth = Optional.empty();

  GrowingNode(String address, List<String> join, Map<String, GrowingNode> others)
      throws IOException {
    this.others = others;
    this.config =
        new NodeConfig(
            address,
            join,
            Optional.empty(),
            "http://" + address,
            List.of(HOME),
            () -> "tokens",
            disk,
            InstantSource.system(),
            ReplicationSettings.production(),
            NodeConfig.NodePolicy.USUAL);
    disk.createDirectoriesDurably(HOME);
    file = files().open();
  }

  String address() {
    return config.own();
  }

  boolean isMember() {
    return file.hasDeployment();
  }

  private NodeFiles files() {
    return new NodeFiles(disk, HOME);
  }

  /** Starts the process with {@code --peer} and {@code --join}. */
  void start() throws IOException {
    growth = Optional.empty();
    file = files().open();
    growth = isMember() ? Optional.empty() : Optional.of(SingleNodeMigration.open(config));
    if (isMember()) {
      SingleNodeMigration.finish(config, file);
    }
  }

  /** Does what the node does again and again while it waits. */
  void step(Map<String, NodeStatus> words) throws IOException {
    if (growth.isEmpty()) {
      return;
    }
    file = new DeploymentBootstrap(config, files(), growth.get()).step(file, words).file();
    if (isMember()) {
      growth = Optional.empty();
      SingleNodeMigration.finish(config, file);
      return;
    }
    try {
      growth.get().copy(words, this::connect, () -> false, _ -> {});
    } catch (GoneException e) {
      // It is tried again.
    }
  }

  /** Signals that the server has been started again since it was heard. */
  private static final class GoneException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private TransferSource connect(String address, UUID deployment) throws GoneException {
    return others
        .get(address)
        .growth
        .filter(there -> there.word().founds().equals(deployment))
        .flatMap(SingleNodeMigration::offer)
        .orElseThrow(GoneException::new);
  }

  void cutPowerAfter(int operations) {
    disk.failPowerAfter(operations);
  }

  /** Loses the power at some moment of a step, and starts again, perhaps with more cuts. */
  void losePower(Map<String, NodeStatus> words, SplittableRandom random) throws IOException {
    disk.failPowerAfter(random.nextInt(random.nextBoolean() ? 20 : 400));
    try {
      step(words);
    } catch (SimulatedDisk.PowerFailureException e) {
      // It goes on below.
    }
    restart(random);
  }

  void restart(SplittableRandom random) throws IOException {
    for (int cuts = random.nextInt(3); ; cuts--) {
      disk.powerCycle(new Random(random.nextLong()));
      if (cuts > 0) {
        disk.failPowerAfter(random.nextInt(60));
      }
      try {
        start();
        if (cuts <= 0) {
          return;
        }
      } catch (SimulatedDisk.PowerFailureException e) {
        // It starts again.
      }
    }
  }

  NodeStatus word() {
    return new NodeStatus(
        file.uuid(),
        file.deploymentId(),
        file.nodes(),
        file.replaced(),
        file.starts(),
        config.join(),
        List.of(),
        config.url(),
        QuorumStatus.NONE,
        growth.map(SingleNodeMigration::word).orElse(MigrationStatus.NONE),
        0,
        BrokersStatus.NONE);
  }

  /** Notes that another node has taken a lost one's place. */
  void replaced(int node, GrowingNode by) {
    List<UUID> nodes = new ArrayList<>(file.nodes());
    nodes.set(node - 1, by.file.uuid());
    file = file.memberOf(file.deploymentId(), nodes, List.of(node));
  }

  void makeCluster(String logDirectory, int number, int brokers) throws IOException {
    List<BrokerIdentity> all = new ArrayList<>();
    for (int id = 1; id <= brokers; id++) {
      all.add(new BrokerIdentity(id, "127.0.0.1", 8080, 0));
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
            all,
            0,
            false,
            List.of());
    ClusterFiles files = new ClusterFiles(disk, List.of(HOME));
    DeploymentFiles deployment = DeploymentFiles.open(disk, List.of(HOME), files);
    deployment.takeNumber(Math.max(number, deployment.nextClusterNumber()));
    BrokerDirectories homes =
        homes(ClusterFile.creating(identity, KafkaPorts.NONE), OptionalInt.empty());
    homes.announce();
    deployment.add(logDirectory);
    homes.create(_ -> true, false);
    homes.ready();
    for (int id = 1; id <= brokers; id++) {
      Path broker = homes.directory(id);
      disk.createDirectoriesDurably(broker.resolve("raft/group/sm"));
      disk.createDirectoriesDurably(broker.resolve("topics/t-0"));
      write(broker.resolve("raft/group/vote"), "vote of " + id);
      write(broker.resolve("topics/t-0/0.log"), "events of " + id);
    }
  }

  private void write(Path path, String text) throws IOException {
    disk.writeDurably(path, text.getBytes(StandardCharsets.UTF_8));
  }

  private BrokerDirectories homes(ClusterFile cluster, OptionalInt only) {
    return new BrokerDirectories(storage(only), cluster, ClusterLayout.groups(cluster.identity()));
  }

  private BrokerDirectories.Storage storage(OptionalInt only) {
    return new BrokerDirectories.Storage(disk, clock, List.of(HOME), only.isPresent());
  }

  private ClusterFile clusterFile(String logDirectory) throws IOException {
    return ((ClusterFiles.ClusterCopies.Whole)
            new ClusterFiles(disk, List.of(HOME)).read(logDirectory))
        .file();
  }

  /**
   * Runs the server alone for a while, if it may be: it votes and gets events. Then it starts as
   * one of several nodes again.
   */
  boolean runsAlone(SplittableRandom random) throws IOException {
    if (files().open().hasDeployment()) {
      return false;
    }
    for (String cluster : List.of("c1", "deep/c2")) {
      BrokerDirectories homes = homes(clusterFile(cluster), OptionalInt.empty());
      homes.open();
      for (int id = 1; id <= 3; id++) {
        homes.prepare(id);
        Path broker = homes.directory(id);
        write(broker.resolve("raft/group/vote"), "vote " + random.nextInt());
        write(broker.resolve("topics/t-0/%d.log".formatted(random.nextInt(3))), "more");
        disk.delete(broker.resolve("topics/t-0/1.log"));
        disk.forceDirectory(broker.resolve("topics/t-0"));
      }
    }
    start();
    return true;
  }

  /** Opens a cluster as one node of several does, and returns the brokers that may run here. */
  List<Integer> opened(String cluster) throws IOException {
    OptionalInt only = OptionalInt.of(file.id());

    BrokerDirectories homes = homes(clusterFile(cluster), only);
    homes.open();
    for (int id = 1; id <= 3; id++) {
      if (id != file.id()) {
        homes.setAside(id, "moved-to-node-" + id); // as the keeper of homes does
      }
    }
    return homes.prepare(file.id()) ? List.of(file.id()) : List.of();
  }

  Optional<DeploymentView> firstAgreement() throws IOException {
    return BootstrapState.read(disk, HOME, file.deploymentId());
  }

  void lose(String broker) throws IOException {
    disk.deleteTree(HOME.resolve(broker));
  }

  /** Returns the brokers whose directories are in their places, such as {@code c1/broker-2}. */
  List<String> brokersInPlace() throws IOException {
    List<String> found = new ArrayList<>();
    for (String cluster : new ClusterFiles(disk, List.of(HOME)).search()) {
      for (Path child : disk.list(HOME.resolve(cluster))) {
        if (child.getFileName().toString().matches("broker-[1-9]")) {
          found.add(cluster + "/" + child.getFileName());
        }
      }
    }
    return found;
  }

  /** Returns what each broker has here, by file. */
  Map<String, Map<String, String>> brokers() throws IOException {
    Map<String, Map<String, String>> all = new HashMap<>();
    for (String broker : brokersInPlace()) {
      all.put(broker, content(HOME.resolve(broker)));
    }
    return all;
  }

  /**
   * Returns the directories of these brokers that some start of this node opens: alone, or as the
   * node that it is or has to become.
   */
  Map<String, Map<String, String>> openable(Set<String> brokers) throws IOException {
    NodeFile now = asMember();
    Map<String, Map<String, String>> found = new HashMap<>();
    for (String broker : brokers) {
      Path place = place(now, broker);
      boolean isOwn = !now.hasDeployment() || broker.endsWith("-" + now.id());
      if (isOwn && disk.exists(place)) {
        found.put(broker, content(place));
      }
    }
    return found;
  }

  /** Returns the file that this node has once it hears of the deployment that counts on it. */
  private NodeFile asMember() throws IOException {
    NodeFile now = files().read().orElseThrow();
    for (GrowingNode other : others.values()) {
      NodeFile there = other.files().read().orElseThrow();
      if (!now.hasDeployment() && there.nodes().contains(now.uuid())) {
        return now.memberOf(there.deploymentId(), there.nodes(), there.replaced());
      }
    }
    return now;
  }

  /** Returns the directory that a start opens for a broker, perhaps after it has renamed it. */
  private Path place(NodeFile now, String broker) throws IOException {
    Path copy = HOME.resolve(".arrived-%s-%d".formatted(now.deploymentId(), now.id()));
    return disk.exists(copy.resolve(broker)) ? copy.resolve(broker) : HOME.resolve(broker);
  }

  private Map<String, String> content(Path directory) throws IOException {
    Map<String, String> files = new TreeMap<>();
    addTo(files, directory, directory);
    return files;
  }

  private void addTo(Map<String, String> files, Path top, Path path) throws IOException {
    try {
      List<Path> children = disk.list(path);
      files.put(top.relativize(path) + "/", "");
      for (Path child : children) {
        addTo(files, top, child);
      }
    } catch (NotDirectoryException e) {
      files.put(
          top.relativize(path).toString(), new String(disk.readAll(path), StandardCharsets.UTF_8));
    }
  }
}
