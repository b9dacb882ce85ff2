package io.ottla.cluster.node.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.BrokerStorage;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.TransferSource;
import io.ottla.state.datagroup.SplitCheckpoints;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Randomized model test that reassigns one broker among three nodes. It runs the production code on
 * simulated disks that lose unsynced writes. Power can fail at any operation, nodes have stale
 * views, and commands are dropped, delayed or duplicated.
 */
@Tag("merge")
class ReassignmentModelTest {
  private static final Path DATA_DIRECTORY = Path.of("/data");
  private static final BrokerName BROKER = new BrokerName(new UUID(1, 1), 1);
  private static final int FILE_BYTES = 10_000;
  private static final String PARTITION_METADATA =
      """
      version: 0
      topic_id: AAAAAAAAAAEAAAAAAAAAAg
      group: 1
      partition: 0
      topic: orders
      incarnation: 65536
      crc32c: a0bfea17
      """;
  private static final List<Integer> NODES = List.of(1, 4, 5);
  static final ClusterIdentity CLUSTER =
      new ClusterIdentity(
          BROKER.cluster(),
          0,
          "c",
          "c",
          3,
          1,
          new UUID(2, 2),
          IntStream.rangeClosed(1, 3)
              .mapToObj(id -> new ClusterIdentity.BrokerIdentity(id, "h", 1, 0))
              .toList(),
          0,
          false,
          List.of(),
          Optional.empty(),
          Precedence.FIRST);

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<Topology> log = new ArrayList<>(List.of(Topology.INITIAL));
  private final List<TopologyCommand> delayedCommands = new ArrayList<>();
  private final Map<Integer, ModelNode> nodes = new TreeMap<>();
  private SeededBug seededBug = SeededBug.NONE;
  private boolean injectsFaults = true;
  private long nowNanos;
  private int lastAcked;
  private int completedReassignments;

  enum SeededBug {
    NONE,
    BROKER_NOT_STOPPED,
    FINISHED_AFTER_CANCELLATION
  }

  @Test
  void exactlyOneCopyRunsAndContainsAllAckedWrites() throws Exception {
    simulate(100 * Integer.getInteger("ottla.rounds", 1));
    injectsFaults = false;
    for (int step = 0; step < 10; step++) {
      for (ModelNode node : nodes.values()) {
        node.disk.failPowerAfter(Integer.MAX_VALUE);
        node.appliedIndex = log.size() - 1;
        node.runStep(0);
        node.runStep(1);
      }
    }
    assertThat(log.getLast().reassignments()).as("seed %d", seed).isEmpty();
    assertThat(nodes.values().stream().filter(node -> node.isRunning).map(ModelNode::localNode))
        .as("seed %d", seed)
        .containsExactly(log.getLast().assignment(BROKER).node());
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void modelDetectsSeededBug(SeededBug bug) {
    seededBug = bug;
    assertThatThrownBy(() -> simulate(3000)).hasMessageContaining("running broker");
  }

  @Test
  void standaloneStartupResetsReassignmentState() throws IOException {
    ModelNode node = new ModelNode(1);
    node.directories.markLeaving(1, 17);
    BrokerDirectories standalone = newDirectories(node.disk, readClusterFile(node.disk), false);
    standalone.open();
    assertThat(standalone.assignmentState(1)).isEqualTo(new ClusterFile.AssignmentState(0, 0));
  }

  @Test
  void cancelledRebuildResumesWithPreviousDirectory() throws Exception {
    beginRebuildOnNodeFour();

    apply(new TopologyCommand.CancelReassignment(1));
    reconcile(4);
    assertThat(hasDirectory(4)).as("removed although node 1 has not returned").isFalse();
    reconcile(1);

    assertThat(nodes.get(1).isRunning).isTrue();
    nodes.get(1).assertInvariants();
    assertThat(nodes.get(4).directories.listQuarantined()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retriedRebuildReusesPartitionFilesButNoRaftState(boolean seesCancellation) throws Exception {
    List<String> reusable = List.of("topics/t-0/0.log", "rebuild/2/files/topics/t-1/0.log");
    List<String> outdated =
        List.of(
            "raft/vote",
            "checkpoints/1/7",
            "acked",
            "rebuild/2/ready",
            "topics/without-metadata-0/0.log");
    beginRebuildOnNodeFour();
    ModelNode node = nodes.get(4);
    node.writeFiles(reusable);
    node.writeFiles(outdated);
    node.disk.writeDurably(
        node.directories.directory(1).resolve("topics/t-0/partition.metadata"),
        PARTITION_METADATA.getBytes(StandardCharsets.UTF_8));
    apply(new TopologyCommand.CancelReassignment(1));
    node.restart();
    if (seesCancellation) {
      reconcile(4);
      node.runStep(1);
    }

    apply(
        new TopologyCommand.RebuildBroker(BROKER, 4, log.getLast().cellAssignments(BROKER), true));
    reconcile(4);

    assertThat(node.isStandby).isTrue();
    for (String file : Stream.concat(reusable.stream(), outdated.stream()).toList()) {
      assertThat(node.disk.exists(node.directories.directory(1).resolve(file)))
          .as(file)
          .isEqualTo(reusable.contains(file));
    }
    assertThat(node.brokerDirectoryNames()).containsExactly("broker-1");
    assertThat(node.runTarget()).isTrue();
  }

  @Test
  void retriedReassignmentFetchesNothingTwice() throws Exception {
    injectsFaults = false;
    nodes.put(1, new ModelNode(1));
    ModelNode node = new ModelNode(4);
    nodes.put(4, node);
    nodes.get(1).writeFiles(List.of("topics/t-0/0.log"));

    for (int attempt = 0; attempt < 2; attempt++) {
      apply(
          new TopologyCommand.BeginReassignment(BROKER, 4, log.getLast().cellAssignments(BROKER)));
      int id = log.size() - 1;
      reconcile(1);
      node.runTarget();
      apply(new TopologyCommand.CancelReassignment(id));
      node.disk.forceDirectory(node.directories.directory(1).getParent()); // As a reboot does.
      node.restart();
      node.runTarget();
    }

    assertThat(node.copies.fetchedBytes() / FILE_BYTES).isEqualTo(1);
  }

  @Test
  void reassignmentDoesNotResumeARebuildWhoseFsyncFailed() throws Exception {
    beginRebuildOnNodeFour();
    ModelNode node = nodes.get(4);
    nodes.get(1).writeFiles(List.of("topics/t-0/0.log"));
    node.writeFiles(List.of("topics/t-0/0.log", "rebuild/1/files.failed/topics/t-0/0.log"));
    apply(new TopologyCommand.CancelReassignment(1));
    reconcile(4);

    apply(new TopologyCommand.BeginReassignment(BROKER, 4, log.getLast().cellAssignments(BROKER)));
    reconcile(1);
    node.runTarget();

    assertThat(node.copies.fetchedBytes() / FILE_BYTES).isEqualTo(1);
  }

  enum Eviction {
    EXPIRED,
    DISK_FULL,
    DRAINED,
    MOVED_ELSEWHERE
  }

  @ParameterizedTest
  @EnumSource
  void cancelledCopyCountsAsFreeSpaceUntilItIsDeleted(Eviction eviction) throws Exception {
    beginRebuildOnNodeFour();
    ModelNode node = nodes.get(4);
    node.writeFiles(List.of("topics/t-0/0.log"));
    apply(new TopologyCommand.CancelReassignment(1));
    assertThat(node.runTarget()).as("converged before the directory is renamed").isFalse();
    reconcile(4);
    assertThat(node.runTarget()).as("converged while the copy is retained").isFalse();
    assertThat(node.cancelledCopies.sizeBytes(DATA_DIRECTORY) / FILE_BYTES).isEqualTo(1);

    switch (eviction) {
      case EXPIRED -> nowNanos += TimeUnit.MINUTES.toNanos(10);
      case DISK_FULL -> node.disk.setSpace(new DiskSpace(19L << 30, 100L << 30));
      case DRAINED -> apply(new TopologyCommand.DrainNode(4, true));
      case MOVED_ELSEWHERE ->
          apply(
              new TopologyCommand.RebuildBroker(
                  BROKER, 5, log.getLast().cellAssignments(BROKER), true));
    }

    assertThat(node.runTarget()).isTrue();
    assertThat(node.brokerDirectoryNames()).isEmpty();
    assertThat(node.cancelledCopies.sizeBytes(DATA_DIRECTORY)).isZero();
  }

  @Test
  void previousDirectoryIsDeletedOnlyOnceRebuiltBrokerIsInSync() throws Exception {
    beginRebuildOnNodeFour();

    apply(new TopologyCommand.FinishRebuild(1));
    nodes.get(4).writeAndAck();
    nodes.get(4).restart();
    reconcile(1);
    assertThat(hasDirectory(1)).isTrue();
    reconcile(4);
    reconcile(1);

    assertThat(nodes.get(4).isStandby).isFalse();
    assertThat(hasDirectory(1)).isFalse();
    assertThat(nodes.get(1).directories.listQuarantined()).isEmpty();
  }

  @Test
  void nodeThatCannotPersistViewsDeletesDirectoryOnceRebuiltBrokerIsInSync() throws Exception {
    injectsFaults = false;
    ModelNode stale = new ModelNode(1);
    nodes.put(1, stale);
    nodes.put(4, new ModelNode(4));
    reconcile(1);
    apply(
        new TopologyCommand.RebuildBroker(BROKER, 4, log.getLast().cellAssignments(BROKER), false));
    reconcile(4);
    stale.reconcileWithoutPersisting();
    assertThat(hasDirectory(1)).as("while the rebuild can be cancelled").isTrue();

    apply(new TopologyCommand.FinishRebuild(1));
    nodes.get(4).writeAndAck();
    nodes.get(4).restart();
    stale.reconcileWithoutPersisting();
    assertThat(hasDirectory(1)).as("while the rebuilt broker is not in sync").isTrue();
    assertThat(stale.isRunning).isFalse();

    reconcile(4);
    stale.reconcileWithoutPersisting();
    assertThat(stale.disk.list(stale.directories.directory(1).getParent()))
        .noneMatch(path -> path.getFileName().toString().startsWith("broker-1"));
    assertThat(stale.shouldStart).isFalse();
  }

  private void beginRebuildOnNodeFour() throws Exception {
    injectsFaults = false;
    nodes.put(1, new ModelNode(1));
    nodes.put(4, new ModelNode(4));
    apply(
        new TopologyCommand.RebuildBroker(BROKER, 4, log.getLast().cellAssignments(BROKER), true));
    reconcile(4);
    reconcile(1);
    assertThat(nodes.get(4).isStandby).isTrue();
    assertThat(nodes.get(1).isRunning).isFalse();
    assertThat(hasDirectory(1)).isTrue();
    assertThat(hasDirectory(4)).isTrue();
  }

  private void reconcile(int node) throws Exception {
    nodes.get(node).appliedIndex = log.size() - 1;
    nodes.get(node).runStep(0);
  }

  private boolean hasDirectory(int node) throws IOException {
    return nodes.get(node).disk.exists(nodes.get(node).directories.directory(1));
  }

  private void simulate(int reassignments) throws Exception {
    for (int id : NODES) {
      nodes.put(id, new ModelNode(id));
    }
    for (long step = 0; completedReassignments < reassignments; step++) {
      assertThat(step)
          .as("reassignments make no progress, seed %d", seed)
          .isLessThan(20_000L * (completedReassignments + 1));
      ModelNode node = nodes.get(NODES.get(random.nextInt(3)));
      switch (random.nextInt(60)) {
        case 0 -> node.disk.failPowerAfter(random.nextInt(120));
        case 1 ->
            log.getLast()
                .reassignmentOf(BROKER)
                .ifPresent(reassignment ->
                    apply(new TopologyCommand.CancelReassignment(reassignment.id())));
        case 2, 3, 4 -> {
          if (!delayedCommands.isEmpty()) {
            apply(delayedCommands.remove(random.nextInt(delayedCommands.size())));
          }
        }
        case 5, 6, 7, 8, 9, 10 -> {
          if (node.isInSync(1)) {
            apply(
                new TopologyCommand.BeginReassignment(
                    BROKER, node.id, log.getLast().cellAssignments(BROKER)));
          }
        }
        default -> {
          node.appliedIndex = random.nextInt(node.appliedIndex, log.size());
          node.runStep(random.nextInt(3));
        }
      }
    }
  }

  private void apply(TopologyCommand command) {
    Topology before = log.getLast();
    if (seededBug == SeededBug.FINISHED_AFTER_CANCELLATION
        && command instanceof TopologyCommand.FinishReassignment(long id)
        && before.assignment(BROKER).sinceIndex() < id) {
      before = log.get((int) id).apply(new TopologyCommand.BeginHandover(id), id);
    }
    if (before.validate(command, List.of(BROKER)).isEmpty()) {
      log.add(before.apply(command, log.size()));
      completedReassignments += command instanceof TopologyCommand.FinishReassignment ? 1 : 0;
    }
  }

  static BrokerDirectories newDirectories(Disk disk, ClusterFile file, boolean isMultiNode) {
    var clock = GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());
    return new BrokerDirectories(
        new BrokerStorage(disk, clock, List.of(DATA_DIRECTORY), isMultiNode),
        file,
        ClusterLayout.groups(file.identity()));
  }

  static ClusterFile readClusterFile(Disk disk) throws IOException {
    return ((ClusterFiles.ReadResult.Intact)
            new ClusterFiles(disk, List.of(DATA_DIRECTORY)).read("c"))
        .file();
  }

  static boolean hasPower(Disk disk) {
    try {
      disk.forceDirectory(DATA_DIRECTORY);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private final class ModelNode implements ReassignmentContext {
    final int id;
    final SimulatedDisk disk = new SimulatedDisk();
    final Map<Long, TransferSource> transferSources = new HashMap<>();
    BrokerDirectories directories;
    AssignmentReconciler reconciler;
    ReassignmentTarget target;
    CancelledCopies cancelledCopies;
    CopyContext copies = CopyContext.withoutReserve();
    int appliedIndex;
    int receivedIndex;
    boolean isRunning;
    boolean shouldStart;
    boolean isStandby;

    ModelNode(int id) throws IOException {
      this.id = id;
      disk.createDirectoriesDurably(DATA_DIRECTORY);
      directories = newDirectories(disk, ClusterFile.creating(CLUSTER, -1), true);
      directories.markCreating();
      directories.create(broker -> broker == id, false);
      directories.markReady();
      if (id == 1) {
        writeAndAck();
      }
      restart();
    }

    /**
     * Restarts after a power failure. The node's view may move backwards, although that should
     * never happen in production.
     */
    void restart() throws IOException {
      disk.powerCycle(random);
      isRunning = false;
      shouldStart = false;
      transferSources.clear();
      appliedIndex = Math.max(0, appliedIndex - (injectsFaults ? random.nextInt(4) : 0));
      directories = newDirectories(disk, readClusterFile(disk), true);
      directories.open();
      reconciler = new AssignmentReconciler(CLUSTER, disk, directories, this);
      cancelledCopies = new CancelledCopies(disk, this, () -> nowNanos);
      target =
          new ReassignmentTarget(CLUSTER, disk, directories, this, cancelledCopies, () -> false);
    }

    void runStep(int action) throws IOException, InterruptedException {
      try {
        if (action == 0) {
          reconciler.reconcile(snapshot().orElseThrow());
        } else if (action == 1) {
          target.runOnce(snapshot().orElseThrow());
        }
        if (shouldStart && !isRunning) {
          directories.prepare(1, Set.of(2, 3));
          isRunning = true;
        }
        if (isRunning && !isStandby) {
          assertInvariants();
          writeAndAck();
        }
      } catch (IOException e) {
        if (!hasPower(disk)) {
          restart();
        }
      }
    }

    /** Runs the target with the latest topology, and returns whether it has converged. */
    boolean runTarget() throws IOException, InterruptedException {
      appliedIndex = log.size() - 1;
      return target.runOnce(snapshot().orElseThrow());
    }

    void writeFiles(List<String> files) throws IOException {
      for (String file : files) {
        Path path = directories.directory(1).resolve(file);
        disk.createDirectoriesDurably(path.getParent());
        disk.writeDurably(path, new byte[FILE_BYTES]);
      }
    }

    Stream<String> brokerDirectoryNames() throws IOException {
      return disk.list(directories.directory(1).getParent()).stream()
          .map(path -> path.getFileName().toString())
          .filter(name -> name.startsWith("broker-"));
    }

    void reconcileWithoutPersisting() throws IOException, InterruptedException {
      receivedIndex = log.size() - 1;
      reconciler.reconcile(snapshot().orElseThrow());
    }

    void assertInvariants() throws IOException {
      Path vote = directories.directory(1).resolve("raft/vote");
      assertThat(nodes.values().stream().filter(node -> node.isRunning))
          .as("running brokers, seed %d", seed)
          .hasSize(1);
      assertThat(disk.exists(vote) ? ByteBuffer.wrap(disk.readAll(vote)).getInt() : -1)
          .as("last write of the running broker, seed %d", seed)
          .isGreaterThanOrEqualTo(lastAcked);
    }

    void writeAndAck() throws IOException {
      Path raft = directories.directory(1).resolve("raft");
      disk.createDirectoriesDurably(raft);
      disk.writeDurably(
          raft.resolve("vote"),
          ByteBuffer.allocate(4 + random.nextInt(4)).putInt(lastAcked + 1).array());
      lastAcked++;
    }

    @Override
    public int localNode() {
      return id;
    }

    @Override
    public Optional<TopologySnapshot> snapshot() {
      return Optional.of(new TopologySnapshot(appliedIndex, CLUSTER, log.get(appliedIndex)));
    }

    @Override
    public Optional<TopologySnapshot> latestSnapshot() {
      int index = Math.max(appliedIndex, receivedIndex);
      return Optional.of(new TopologySnapshot(index, CLUSTER, log.get(index)));
    }

    @Override
    public void submit(TopologyCommand command) {
      if (injectsFaults && random.nextInt(4) == 0) {
        delayedCommands.add(command);
      }
      if (!injectsFaults || random.nextInt(3) > 0) {
        apply(command);
      }
    }

    @Override
    public void stopAllExcept(Set<Integer> brokers) {
      shouldStart &= brokers.contains(1);
      isRunning &= brokers.contains(1) || seededBug == SeededBug.BROKER_NOT_STOPPED;
    }

    @Override
    public void startBrokers(
        Set<Integer> brokers, Set<Integer> standby, List<BrokerAssignment> assignments) {
      shouldStart = brokers.contains(1);
      isStandby = standby.contains(1);
    }

    @Override
    public boolean isInSync(int broker) {
      return broker != 1 || nodes.get(log.get(appliedIndex).assignment(BROKER).node()).isRunning;
    }

    @Override
    public boolean isInSyncAt(BrokerName name, BrokerAssignment assignment) {
      return nodes.get(assignment.node()).isRunning;
    }

    @Override
    public Runnable serveFiles(Reassignment reassignment, TransferSource source) {
      transferSources.put(reassignment.id(), source);
      return () -> transferSources.remove(reassignment.id());
    }

    @Override
    public SplitCheckpoints splitCheckpoints(int broker, int group, int size) {
      throw new AssertionError("unexpected split");
    }

    @Override
    public CopyContext copies() {
      return copies;
    }

    @Override
    public TransferSource connect(Reassignment reassignment) throws IOException {
      return Optional.ofNullable(
              nodes.get(reassignment.from()).transferSources.get(reassignment.id()))
          .orElseThrow(() -> new IOException("no transfer source"));
    }
  }
}
