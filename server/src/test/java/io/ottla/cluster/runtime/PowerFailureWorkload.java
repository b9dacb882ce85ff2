package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.DurabilityHistory.Guarantees;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.MirroredDisk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.JournalMirror;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a three-broker cluster on a mirrored disk and collects snapshots for power failure tests.
 * Producers publish while brokers are stopped, crash and lose journals, and the entire process is
 * repeatedly killed and restarted. Not thread-safe.
 */
final class PowerFailureWorkload {
  static final String CLUSTER = "c1";

  /** Topic from which no event is deleted. */
  static final String PLAIN_TOPIC = "plain";

  /** Topic whose old segments are deleted by size-based retention. */
  static final String RETENTION_TOPIC = "short";

  static final String COMPACTED_TOPIC = "table";

  private static final int PRODUCERS = 3;
  private static final int KEYS = 6;

  private final Path root;
  private final Random random;
  private final DurabilityHistory history = new DurabilityHistory();
  private final AtomicInteger counter = new AtomicInteger();
  private final List<Snapshot> snapshots = new ArrayList<>();
  private SimulatedDisk modelDisk = new SimulatedDisk();
  private long nextSnapshotNanos;
  private int operationsToSkip;
  private Layout layout;
  private LostReplica lostReplica;

  /** A replica whose journal was deleted and that may not have been rebuilt yet. */
  private record LostReplica(int broker, int group, Path journal) {}

  /**
   * The disk contents, including unsynced writes, and the durability guarantees at one point in
   * time.
   */
  record Snapshot(SimulatedDisk disk, Guarantees guarantees) {}

  private record StateAtKill(SimulatedDisk disk, Guarantees guarantees, LostReplica lostReplica) {}

  /** The cluster's groups and topics, which never change. */
  record Layout(UUID clusterId, List<GroupSpec> groups, List<Topic> topics) {}

  PowerFailureWorkload(long seed, Path root) {
    this.root = root;
    this.random = new Random(seed);
  }

  /** Returns a configuration with short maintenance intervals. */
  static DeploymentConfig config(Disk disk, Path root) {
    DeploymentConfig defaults = TestDeployment.config(disk, root);
    return TestDeployment.config(
        defaults.dataDirectories(),
        defaults.address().host(),
        defaults.address().port(),
        disk,
        InstantSource.system(),
        new BrokerSettings(
            TestReplicationSettings.create(),
            100,
            50,
            Duration.ofMillis(100),
            Duration.ofMillis(500),
            Duration.ofMillis(300),
            Duration.ofHours(1)));
  }

  Layout layout() {
    return layout;
  }

  /**
   * Runs the workload and returns the snapshots taken.
   *
   * @param runs number of times the deployment is started
   * @param runDuration duration of each run
   * @param snapshotsPerRun approximate number of snapshots per run
   */
  List<Snapshot> run(int runs, Duration runDuration, int snapshotsPerRun) throws IOException {
    // The data directory itself is durable from the beginning.
    modelDisk.createDirectories(root);
    for (Path ancestor = root.getParent(); ancestor != null; ancestor = ancestor.getParent()) {
      modelDisk.forceDirectory(ancestor);
    }
    for (int run = 0; run < runs; run++) {
      JournalMirror.register(root, modelDisk, history);
      StateAtKill stateAtKill;
      try (var deployment = TestDeployment.open(config(new MirroredDisk(modelDisk), root))) {
        if (run == 0) {
          createClusterAndTopics(deployment);
        }
        stateAtKill = runUntilKill(deployment, runDuration, snapshotsPerRun);
      } finally {
        modelDisk.setOperationListener(() -> {});
        JournalMirror.unregister(root);
      }
      // The page cache survives a process kill, and its dirty pages remain unsynced.
      Disk realDisk = new SystemDisk();
      realDisk.deleteTree(root);
      modelDisk = stateAtKill.disk().fork();
      modelDisk.copyTo(root, realDisk, root);
      history.rollBackTo(stateAtKill.guarantees());
      lostReplica = stateAtKill.lostReplica();
    }
    return snapshots;
  }

  private void createClusterAndTopics(TestDeployment deployment) {
    deployment.createCluster(CLUSTER, 3);
    createTopic(deployment, PLAIN_TOPIC, OptionalLong.empty(), CleanupPolicy.DELETE);
    createTopic(deployment, RETENTION_TOPIC, OptionalLong.of(8_192), CleanupPolicy.DELETE);
    createTopic(deployment, COMPACTED_TOPIC, OptionalLong.empty(), CleanupPolicy.COMPACT);
    Cluster cluster = cluster(deployment);
    layout =
        new Layout(
            cluster.identity().clusterId(),
            ClusterLayout.groups(cluster.identity()),
            List.of(
                topic(cluster, PLAIN_TOPIC),
                topic(cluster, RETENTION_TOPIC),
                topic(cluster, COMPACTED_TOPIC)));
  }

  private static void createTopic(
      TestDeployment deployment, String name, OptionalLong retentionBytes, CleanupPolicy policy) {
    new Topics(deployment.deployment())
        .create(
            new TopicRequest(
                Optional.of(CLUSTER),
                name,
                OptionalInt.of(3),
                config ->
                    config
                        .withRetentionBytes(retentionBytes.orElse(config.retentionBytes()))
                        .withSegmentBytes(4_096)
                        .withCleanupPolicy(policy)));
  }

  static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().find(CLUSTER).orElseThrow();
  }

  private static Topic topic(Cluster cluster, String name) {
    return cluster.view().topic(name).orElseThrow();
  }

  private StateAtKill runUntilKill(
      TestDeployment deployment, Duration runDuration, int snapshotsPerRun) {
    long endNanos = System.nanoTime() + runDuration.toNanos();
    long intervalNanos = runDuration.toNanos() / snapshotsPerRun;
    modelDisk.setOperationListener(() -> maybeSnapshot(intervalNanos));
    List<Thread> producers = new ArrayList<>();
    for (int i = 0; i < PRODUCERS; i++) {
      Random producerRandom = new Random(random.nextLong());
      producers.add(
          Thread.ofPlatform()
              .start(() -> {
                while (System.nanoTime() - endNanos < 0) {
                  publish(deployment, producerRandom);
                  pause(producerRandom.nextInt(10), endNanos);
                }
              }));
    }
    while (System.nanoTime() - endNanos < 0) {
      runRandomAction(deployment, endNanos);
    }
    SimulatedDisk disk = modelDisk;
    StateAtKill stateAtKill;
    synchronized (disk) {
      stateAtKill = new StateAtKill(disk.fork(), history.snapshot(), lostReplica);
    }
    producers.forEach(PowerFailureWorkload::join);
    return stateAtKill;
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Takes a snapshot if one is due. Called with the model disk's lock held, so that the disk
   * contents and the guarantees are consistent.
   */
  private void maybeSnapshot(long intervalNanos) {
    long now = System.nanoTime();
    if (now - nextSnapshotNanos < 0 || operationsToSkip-- > 0) {
      return;
    }
    snapshots.add(new Snapshot(modelDisk.fork(), history.snapshot()));
    nextSnapshotNanos = now + (long) (random.nextDouble() * 2 * intervalNanos);
    operationsToSkip = random.nextInt(12);
  }

  private void runRandomAction(TestDeployment deployment, long endNanos) {
    var clusters = new Clusters(deployment.deployment());
    int broker = 1 + random.nextInt(3);
    pause(random.nextInt(300), endNanos);
    checkRebuildFinished(deployment);
    switch (random.nextInt(6)) {
      case 0 -> restart(clusters, broker, StopMode.CRASH, random.nextInt(100), endNanos);
      case 1 -> restart(clusters, broker, StopMode.CLEAN, random.nextInt(100), endNanos);
      case 2 -> restart(clusters, broker, StopMode.CRASH, 600, endNanos);
      case 3 -> deleteJournal(deployment, clusters, broker);
      case 4 -> checkpoint(deployment, broker);
      default -> pause(200, endNanos);
    }
  }

  /** Pauses the calling thread, but not past the end of the run. */
  private static void pause(int millis, long endNanos) {
    long remainingNanos = endNanos - System.nanoTime();
    try {
      LoadPause.pause(
          Duration.ofNanos(Math.min(TimeUnit.MILLISECONDS.toNanos(millis), remainingNanos)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void restart(
      Clusters clusters, int broker, StopMode mode, int downtimeMs, long endNanos) {
    ServiceResult.of(() -> clusters.stopBroker(CLUSTER, broker, mode, Consent.FORCE));
    pause(downtimeMs, endNanos);
    ServiceResult.of(() -> clusters.startBroker(CLUSTER, broker));
  }

  private static void checkpoint(TestDeployment deployment, int broker) {
    try {
      Optional<RaftBroker> raft = cluster(deployment).broker(broker).orElseThrow().raft();
      if (raft.isPresent()) {
        raft.get().checkpoint(1 + broker % 3);
      }
    } catch (IOException | RuntimeException e) {
      // Expected while the replica is being stopped or rebuilt.
    }
  }

  /**
   * Deletes the journal of one replica to force a rebuild, provided that all replicas of its group
   * are in sync.
   */
  private void deleteJournal(TestDeployment deployment, Clusters clusters, int broker) {
    int group = 1 + random.nextInt(3);
    if (lostReplica != null || !allInSync(deployment, group)) {
      return;
    }
    Path journal =
        root.resolve(CLUSTER + "/broker-" + broker + "/raft")
            .resolve(layout.groups().get(group).id().toString())
            .resolve("current");
    Disk disk = new MirroredDisk(modelDisk);
    ServiceResult.of(() -> clusters.stopBroker(CLUSTER, broker, StopMode.CRASH, Consent.FORCE));
    lostReplica = new LostReplica(broker, group, journal);
    history.markDeleted(journal);
    try {
      for (Path path : disk.list(journal)) {
        if (path.getFileName().toString().startsWith("log_")) {
          disk.delete(path);
        }
      }
      disk.forceDirectory(journal);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    ServiceResult.of(() -> clusters.startBroker(CLUSTER, broker));
  }

  private void checkRebuildFinished(TestDeployment deployment) {
    if (lostReplica != null && isInSync(deployment, lostReplica.broker(), lostReplica.group())) {
      history.markRebuilt(lostReplica.journal());
      lostReplica = null;
    }
  }

  private static boolean allInSync(TestDeployment deployment, int group) {
    return isInSync(deployment, 1, group)
        && isInSync(deployment, 2, group)
        && isInSync(deployment, 3, group);
  }

  private static boolean isInSync(TestDeployment deployment, int broker, int group) {
    return cluster(deployment)
        .broker(broker)
        .orElseThrow()
        .raft()
        .map(raft -> raft.status(group).upToDate())
        .orElse(false);
  }

  private void publish(TestDeployment deployment, Random producerRandom) {
    String topic =
        List.of(PLAIN_TOPIC, PLAIN_TOPIC, RETENTION_TOPIC, COMPACTED_TOPIC)
            .get(producerRandom.nextInt(4));
    List<Event> events = new ArrayList<>();
    List<String> keys = new ArrayList<>();
    List<String> values = new ArrayList<>();
    for (int i = 1 + producerRandom.nextInt(4); i > 0; i--) {
      String key = topic.equals(COMPACTED_TOPIC) ? "key-" + producerRandom.nextInt(KEYS) : null;
      String value = counter.incrementAndGet() + "-" + "x".repeat(producerRandom.nextInt(400));
      keys.add(key);
      values.add(value);
      events.add(
          new Event(
              null, key == null ? null : bytes(key), bytes(value), List.of(), Event.NO_TIMESTAMP));
    }
    var request =
        new ProduceRequest(
            Optional.of(CLUSTER), topic, events, Duration.ofSeconds(2), Optional.empty());
    ServiceResult<ProduceResult> outcome =
        new ProduceEvents(deployment.deployment(), InstantSource.system()).produce(request);
    if (outcome instanceof ServiceResult.Ok<ProduceResult>(ProduceResult result)) {
      for (int i = 0; i < events.size(); i++) {
        if (result.events().get(i) instanceof Committed committed) {
          history.recordAck(
              new DurabilityHistory.Event(
                  topic, committed.partition(), committed.offset(), keys.get(i), values.get(i)));
        }
      }
    }
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
