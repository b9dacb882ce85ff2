package io.ottla.cluster.node.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.TestEntries;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DiskReserveException;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.datagroup.SplitCheckpoints;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Randomized model test that splits one cell on three nodes. It runs the production state machines
 * and reconcilers on simulated disks that lose unsynced writes. Power can fail at any operation,
 * replicas may restart from their older checkpoint, disks are lost, and commands are dropped,
 * delayed or duplicated.
 */
@Tag("soak")
class SplitModelTest {
  private static final Path DATA_DIRECTORY = Path.of("/data");
  private static final UUID TOPIC = new UUID(3, 3);
  private static final ClusterIdentity CLUSTER = ReassignmentModelTest.CLUSTER.split(2, 0);
  private static final List<GroupSpec> GROUPS = ClusterLayout.groups(CLUSTER);
  private static final int RECORDS = 5;
  private static final int SPLIT_INDEX = RECORDS + 1;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<Topology> log = new ArrayList<>();
  private final List<TopologyCommand> delayedCommands = new ArrayList<>();
  private SeededBug seededBug = SeededBug.NONE;
  private int bootstrappedChildren;

  enum SeededBug {
    NONE,
    PARENT_REPLAYS_INTO_SHARED_FILES,
    BOOTSTRAP_NOT_RECORDED
  }

  @Test
  void eachChildBootstrapsOnceWithAllRecordsAckedByParent() throws Exception {
    int splits = 30 * Integer.getInteger("ottla.rounds", 1);
    simulate(splits);
    assertThat(bootstrappedChildren).as("seed %d", seed).isGreaterThan(splits);
  }

  /**
   * Only one in several hundred splits exposes a seeded bug, so each case replays a random seed
   * that is known to do so. After changing the model, increment the seed until the bug is detected
   * again.
   */
  @ParameterizedTest
  @CsvSource({"PARENT_REPLAYS_INTO_SHARED_FILES, 6", "BOOTSTRAP_NOT_RECORDED, 89"})
  void modelDetectsSeededBug(SeededBug bug, long failingSeed) {
    seededBug = bug;
    random.setSeed(failingSeed);
    assertThatThrownBy(() -> simulate(1)).hasMessageContaining("the child");
  }

  @Test
  void bootstrapWithoutHardLinksWaitsUntilAllSegmentsFitAboveTheReserve() throws Exception {
    log.add(Topology.INITIAL);
    log.add(Topology.INITIAL.apply(new TopologyCommand.BeginSplit(CLUSTER.clusterId(), 3, 6), 1));
    ModelNode node = new ModelNode(1);
    for (int group = 1; group <= 3; group++) {
      while (node.parents.get(group - 1).nextIndex <= SPLIT_INDEX) {
        node.advance(group, node.parents.get(group - 1));
      }
    }
    node.disk.disableHardLinks();
    SplitBootstrap bootstrap = new SplitBootstrap(node.disk, node.directories, node);

    node.bytesAboveReserve = 500; // Enough for any one segment.
    assertThatThrownBy(() -> bootstrap.runOnce(node.snapshot().orElseThrow()))
        .isInstanceOf(DiskReserveException.class);

    node.bytesAboveReserve = 5_000;
    bootstrap.runOnce(node.snapshot().orElseThrow());
    assertThat(delayedCommands)
        .containsExactly(new TopologyCommand.MarkBootstrapped(1, List.of(4)));
  }

  private void simulate(int splits) throws Exception {
    for (int split = 0; split < splits; split++) {
      delayedCommands.clear();
      log.clear();
      log.add(Topology.INITIAL);
      log.add(Topology.INITIAL.apply(new TopologyCommand.BeginSplit(CLUSTER.clusterId(), 3, 6), 1));
      List<ModelNode> nodes = List.of(new ModelNode(1), new ModelNode(2), new ModelNode(3));
      for (int step = 0; !nodes.stream().allMatch(ModelNode::isDone); step++) {
        assertThat(step).as("the split makes no progress, seed %d", seed).isLessThan(20_000);
        ModelNode node = nodes.get(random.nextInt(3));
        switch (random.nextInt(40)) {
          case 0, 1, 2, 3 -> node.disk.failPowerAfter(random.nextInt(150));
          case 4 -> node.loseDisk();
          case 5 -> node.restart();
          case 6, 7 -> apply(new TopologyCommand.FinishSplit(1));
          case 8, 9 ->
              delayedCommands.stream().filter(_ -> random.nextBoolean()).forEach(this::apply);
          default -> node.runStep();
        }
      }
    }
  }

  private void apply(TopologyCommand command) {
    if (log.getLast().validate(command, List.of()).isEmpty()) {
      log.add(log.getLast().apply(command, log.size()));
    }
  }

  /**
   * Returns the journal entry of a parent group at the given index. The group's only partition has
   * the same number as the group, and the split moves it to the child.
   */
  private static Entry entry(int group, int index) {
    DataCommand command =
        switch (index) {
          case 0 ->
              new DataCommand.CreatePartition(
                  TOPIC, "t", group, TestPartitionConfigs.of(200, 86_400_000, -1, -1, false));
          case SPLIT_INDEX, SPLIT_INDEX + 2 ->
              new DataCommand.SplitGroup(
                  6, new TreeMap<>(Map.of(group + 3, List.of(new PartitionId(TOPIC, group)))));
          case SPLIT_INDEX + 3 -> new DataCommand.DropSplitCheckpoints(6);
          default -> {
            RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
            batch.append(index, null, null, List.of());
            yield new DataCommand.Append(TOPIC, group, batch.build(), Optional.empty());
          }
        };
    return TestEntries.of(index, 1, 0, DataEntryCodec.encode(List.of(command)));
  }

  private record SavedCheckpoint(int nextIndex, Optional<byte[]> state) {}

  private static final class ParentReplica {
    DataGroupStateMachine stateMachine;
    int nextIndex;
    final List<SavedCheckpoint> checkpoints =
        new ArrayList<>(Collections.nCopies(2, new SavedCheckpoint(0, Optional.empty())));

    ReplicatedState.Capture checkpoint() throws IOException {
      var capture = stateMachine.capture();
      capture.force();
      checkpoints.removeFirst();
      checkpoints.add(new SavedCheckpoint(nextIndex, Optional.of(capture.state())));
      return capture;
    }

    void checkpointTwice() throws IOException {
      checkpoint();
      checkpoint().obsoleteFiles().release();
    }
  }

  private final class ModelNode implements ReassignmentContext {
    final int id;
    SimulatedDisk disk;
    List<ParentReplica> parents;
    BrokerDirectories directories;
    int appliedIndex;
    boolean isChildRunning;
    boolean hasVoted;
    boolean mayLackCheckpoint;
    long bytesAboveReserve = Long.MAX_VALUE;

    ModelNode(int id) throws IOException {
      this.id = id;
      loseDisk();
      mayLackCheckpoint = false;
    }

    void loseDisk() throws IOException {
      disk = new SimulatedDisk();
      disk.createDirectoriesDurably(DATA_DIRECTORY);
      directories =
          ReassignmentModelTest.newDirectories(
              disk, ClusterFile.creating(ReassignmentModelTest.CLUSTER, -1), true);
      directories.markCreating();
      directories.create(broker -> broker == id, false);
      directories.markReady();
      parents = Stream.generate(ParentReplica::new).limit(3).toList();
      appliedIndex = seededBug == SeededBug.BOOTSTRAP_NOT_RECORDED ? 1 : log.size() - 1;
      mayLackCheckpoint = true;
      restart();
    }

    void restart() throws IOException {
      disk.powerCycle(random);
      isChildRunning = false;
      directories =
          ReassignmentModelTest.newDirectories(
              disk, ReassignmentModelTest.readClusterFile(disk), true);
      directories.open();
      directories.splitInto(CLUSTER, GROUPS);
      PartitionDirectories partitionDirectories =
          PartitionDirectories.open(disk, directories.directory(id));
      for (int group = 1; group <= 3; group++) {
        ParentReplica parent = parents.get(group - 1);
        SavedCheckpoint checkpoint = parent.checkpoints.get(random.nextInt(2));
        // Startup deletes files that only the other checkpoint references.
        Collections.fill(parent.checkpoints, checkpoint);

        parent.stateMachine =
            new DataGroupStateMachine(
                group,
                disk,
                partitionDirectories,
                new OpenFileCache(10),
                PartitionListener.NONE,
                OtherReplicas.NONE);
        parent.stateMachine.restore(checkpoint.state());
        parent.nextIndex = checkpoint.nextIndex();
      }
    }

    boolean isDone() {
      return isChildRunning
          && parents.stream().allMatch(parent -> parent.nextIndex > SPLIT_INDEX + 3);
    }

    void runStep() throws IOException, InterruptedException {
      appliedIndex = random.nextInt(appliedIndex, log.size());
      try {
        for (int group = 1; group <= 3; group++) {
          advance(group, parents.get(group - 1));
        }
        new ReassignmentTarget(
                CLUSTER,
                disk,
                directories,
                this,
                new CancelledCopies(disk, this, () -> 0),
                () -> false)
            .runOnce(snapshot().orElseThrow());
        new AssignmentReconciler(CLUSTER, disk, directories, this)
            .reconcile(snapshot().orElseThrow());
        if (isChildRunning) {
          verifyChild();
        }
      } catch (IOException e) {
        if (!ReassignmentModelTest.hasPower(disk)) {
          restart();
        } else {
          assertThat(e)
              .as("bootstrap failure of the child, seed %d", seed)
              .hasMessage("no split checkpoints");
        }
      }
    }

    void advance(int group, ParentReplica parent) throws IOException {
      int commitIndex = SPLIT_INDEX + (log.getLast().splits().isEmpty() ? 3 : 2);
      for (int remaining = random.nextInt(6);
          remaining > 0 && parent.nextIndex <= commitIndex;
          remaining--) {
        List<CommandResult> results = parent.stateMachine.apply(entry(group, parent.nextIndex));
        assertThat(results.contains(CommandResult.NO_SUCH_PARTITION))
            .as("only the append after the split is rejected")
            .isEqualTo(parent.nextIndex++ == SPLIT_INDEX + 1);
      }
      if (random.nextInt(8) == 0) {
        parent.checkpoint();
      } else if (parent.nextIndex > SPLIT_INDEX + 3) {
        parent.checkpointTwice();
      }
    }

    /**
     * Asserts that a child broker with a directory has all records and has kept its vote. A child
     * without a directory would be rebuilt, which is safe.
     */
    void verifyChild() throws IOException {
      Path child = directories.directory(id + 3);
      if (!disk.exists(child)) {
        boolean wasRecorded =
            log.stream()
                .flatMap(topology -> topology.splits().stream())
                .anyMatch(split -> !split.pendingBrokers().contains(id + 3));
        assertThat(mayLackCheckpoint || !wasRecorded)
            .as("the child has its split checkpoint, seed %d", seed)
            .isTrue();
        hasVoted = true;
        return;
      }
      directories.prepare(id + 3, Set.of());
      assertThat(disk.exists(child.resolve("voted")) || !hasVoted)
          .as("the child keeps its vote, seed %d", seed)
          .isTrue();
      for (GroupSpec group : GROUPS.subList(4, 7)) {
        Checkpoint checkpoint =
            new CheckpointStore(disk, new ReplicaFiles(child, group).checkpoints(), group.id())
                .readLatest()
                .orElseThrow();
        assertThat(AckWatermarks.read(disk, child, group.id()).orElseThrow().lastDurable())
            .isEqualTo(checkpoint.termIndex());
        try (var stateMachine =
            new DataGroupStateMachine(
                group.number(),
                disk,
                PartitionDirectories.open(disk, child),
                new OpenFileCache(10),
                PartitionListener.NONE,
                OtherReplicas.NONE)) {
          stateMachine.restore(Optional.of(checkpoint.stateBytes()));
          int partition = group.number() - 3;
          for (int offset = 0; offset < RECORDS; offset++) {
            var read =
                (PartitionRead.Batches) stateMachine.reader().read(TOPIC, partition, offset, 1);
            assertThat(RecordBatch.wrap(read.bytes()).maxTimestampMs())
                .as("record timestamp in the child, seed %d", seed)
                .isEqualTo(offset + 1);
          }
          assertThat(stateMachine.apply(entry(partition, 1)))
              .containsExactly(new CommandResult.Appended(RECORDS));
        }
      }
      disk.writeDurably(child.resolve("voted"), new byte[0]);
      bootstrappedChildren += hasVoted ? 0 : 1;
      hasVoted = true;
    }

    @Override
    public SplitCheckpoints splitCheckpoints(int broker, int group, int size) throws IOException {
      ParentReplica parent = parents.get(group - 1);
      if (!parent.stateMachine.splitCheckpoints().isAvailableFor(size)) {
        throw new IOException("no split checkpoints");
      }
      if (seededBug == SeededBug.PARENT_REPLAYS_INTO_SHARED_FILES) {
        parent.checkpoint();
      } else {
        parent.checkpointTwice();
      }
      return parent.stateMachine.splitCheckpoints();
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
    public void submit(TopologyCommand command) {
      delayedCommands.add(command);
      if (random.nextInt(3) > 0) {
        apply(command);
      }
    }

    @Override
    public void stopAllExcept(Set<Integer> brokers) {
      assertThat(brokers).as("the parent keeps running").contains(id);
    }

    @Override
    public void startBrokers(
        Set<Integer> brokers, Set<Integer> standby, List<BrokerAssignment> assignments) {
      isChildRunning = brokers.contains(id + 3);
    }

    @Override
    public boolean isInSync(int broker) {
      return true;
    }

    @Override
    public boolean isInSyncAt(BrokerName name, BrokerAssignment assignment) {
      return true;
    }

    @Override
    public Runnable serveFiles(Reassignment reassignment, TransferSource source) {
      throw new AssertionError("unexpected reassignment");
    }

    @Override
    public CopyContext copies() {
      return new CopyContext(space -> space.usableBytes() - bytesAboveReserve);
    }

    @Override
    public TransferSource connect(Reassignment reassignment) {
      throw new AssertionError("unexpected reassignment");
    }
  }
}
