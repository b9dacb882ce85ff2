package io.ottla.cluster.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionDirectories;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.SplitCheckpoints;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Splits one cell on three nodes, with the real stores and keepers on disks that forget. The power
 * goes at any operation, and replicas start from their older checkpoint. Disks are lost, and
 * changes are lost, late or doubled.
 */
class SplitModelTest {
  private static final Path HOME = Path.of("/data");
  private static final UUID TOPIC = new UUID(3, 3);
  private static final ClusterIdentity CLUSTER = MoveModelTest.CLUSTER.split(2, 0);
  private static final List<GroupSpec> GROUPS = ClusterLayout.groups(CLUSTER);
  private static final int RECORDS = 5;
  private static final int SPLIT_AT = RECORDS + 1;

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<Topology> log = new ArrayList<>();
  private final List<TopologyCommand> late = new ArrayList<>();
  private Flaw flaw = Flaw.NONE;
  private int seeded;

  enum Flaw {
    NONE,
    PARENT_REPLAYS_INTO_SHARED_FILES,
    SEED_NOT_NOTED
  }

  @Test
  void eachChildBeginsOnceWithAllThatItsParentHasAcked() throws Exception {
    int splits = 30 * Integer.getInteger("ottla.rounds", 1);
    attack(splits);
    assertThat(seeded).as("seed %d", seed).isGreaterThan(splits);
  }

  /**
   * One split in some hundreds shows a flaw, so each case replays a seed that does. After a change
   * of the model, count the seed up until the flaw shows again.
   */
  @ParameterizedTest
  @CsvSource({"PARENT_REPLAYS_INTO_SHARED_FILES, 40", "SEED_NOT_NOTED, 327"})
  void theModelConvictsAFlaw(Flaw given, long convicting) {
    flaw = given;
    random.setSeed(convicting);
    assertThatThrownBy(() -> attack(1)).hasMessageContaining("the child");
  }

  private void attack(int splits) throws Exception {
    for (int split = 0; split < splits; split++) {
      late.clear();
      log.clear();
      log.add(Topology.FOUNDED);
      log.add(Topology.FOUNDED.after(new TopologyCommand.BeginSplit(CLUSTER.clusterId(), 3, 6), 1));
      List<ModelNode> nodes = List.of(new ModelNode(1), new ModelNode(2), new ModelNode(3));
      for (int step = 0; !nodes.stream().allMatch(ModelNode::isDone); step++) {
        assertThat(step).as("the split stands still, seed %d", seed).isLessThan(20_000);
        ModelNode node = nodes.get(random.nextInt(3));
        switch (random.nextInt(40)) {
          case 0, 1, 2, 3 -> node.disk.failPowerAfter(random.nextInt(150));
          case 4 -> node.loseDisk();
          case 5 -> node.restart();
          case 6, 7 -> apply(new TopologyCommand.FinishSplit(1));
          case 8, 9 -> late.stream().filter(_ -> random.nextBoolean()).forEach(this::apply);
          default -> node.attempt();
        }
      }
    }
  }

  private void apply(TopologyCommand change) {
    if (log.getLast().refusal(change, List.of()).isEmpty()) {
      log.add(log.getLast().after(change, log.size()));
    }
  }

  /**
   * Returns an entry of a parent. Its partition is numbered like the group, and goes to the child.
   */
  private static Entry entry(int group, int index) {
    DataCommand command =
        switch (index) {
          case 0 ->
              new DataCommand.CreatePartition(
                  TOPIC, "t", group, new PartitionConfig(200, 86_400_000, -1, -1, false));
          case SPLIT_AT, SPLIT_AT + 2 ->
              new DataCommand.SplitGroup(
                  6, new TreeMap<>(Map.of(group + 3, List.of(new PartitionId(TOPIC, group)))));
          case SPLIT_AT + 3 -> new DataCommand.DropSplitCheckpoints(6);
          default -> {
            RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
            batch.append(index, null, null, List.of());
            yield new DataCommand.Append(TOPIC, group, batch.build(), Optional.empty());
          }
        };
    return new Entry(index, 1, 0, DataEntryCodec.encode(List.of(command)));
  }

  private record Kept(int next, Optional<byte[]> state) {}

  private static final class ParentReplica {
    DataGroupStateMachine store;
    int next;
    final List<Kept> checkpoints =
        new ArrayList<>(Collections.nCopies(2, new Kept(0, Optional.empty())));

    ReplicatedState.Capture checkpoint() throws IOException {
      var capture = store.capture();
      capture.force();
      checkpoints.removeFirst();
      checkpoints.add(new Kept(next, Optional.of(capture.state())));
      return capture;
    }

    void checkpointTwice() throws IOException {
      checkpoint();
      checkpoint().releaseObsoleteFiles();
    }
  }

  private final class ModelNode implements ReassignmentContext {
    final int id;
    SimulatedDisk disk;
    List<ParentReplica> parents;
    BrokerDirectories homes;
    int seen;
    boolean runs;
    boolean hasVoted;
    boolean mayLackSeed;

    ModelNode(int id) throws IOException {
      this.id = id;
      loseDisk();
      mayLackSeed = false;
    }

    void loseDisk() throws IOException {
      disk = new SimulatedDisk();
      disk.createDirectoriesDurably(HOME);
      homes = MoveModelTest.homes(disk, ClusterFile.creating(MoveModelTest.CLUSTER, -1), true);
      homes.announce();
      homes.create(broker -> broker == id, false);
      homes.ready();
      parents = Stream.generate(ParentReplica::new).limit(3).toList();
      seen = flaw == Flaw.SEED_NOT_NOTED ? 1 : log.size() - 1;
      mayLackSeed = true;
      restart();
    }

    void restart() throws IOException {
      disk.powerCycle(random);
      runs = false;
      homes = MoveModelTest.homes(disk, MoveModelTest.file(disk), true);
      homes.open();
      homes.splitInto(CLUSTER, GROUPS);
      PartitionDirectories directories = PartitionDirectories.open(disk, homes.directory(id));
      for (int group = 1; group <= 3; group++) {
        ParentReplica parent = parents.get(group - 1);
        Kept from = parent.checkpoints.get(random.nextInt(2));
        Collections.fill(parent.checkpoints, from); // a start removes what only another one names

        parent.store =
            new DataGroupStateMachine(
                group, disk, directories, new OpenFileCache(10), PartitionListener.NONE);
        parent.store.restore(from.state());
        parent.next = from.next();
      }
    }

    boolean isDone() {
      return runs && parents.stream().allMatch(parent -> parent.next > SPLIT_AT + 3);
    }

    void attempt() throws IOException, InterruptedException {
      seen = random.nextInt(seen, log.size());
      try {
        for (int group = 1; group <= 3; group++) {
          advance(group, parents.get(group - 1));
        }
        new ReassignmentTarget(CLUSTER, disk, homes, this, () -> false)
            .step(agreed().orElseThrow());
        new AssignmentReconciler(CLUSTER, disk, homes, this).settle(agreed().orElseThrow());
        if (runs) {
          check();
        }
      } catch (IOException e) {
        if (!MoveModelTest.hasPower(disk)) {
          restart();
        } else {
          assertThat(e).as("the child, seed %d", seed).hasMessage("no seeds");
        }
      }
    }

    void advance(int group, ParentReplica parent) throws IOException {
      int committed = SPLIT_AT + (log.getLast().splits().isEmpty() ? 3 : 2);
      for (int left = random.nextInt(6); left > 0 && parent.next <= committed; left--) {
        List<CommandResult> outcome = parent.store.apply(entry(group, parent.next));
        assertThat(outcome.contains(CommandResult.NO_SUCH_PARTITION))
            .as("only the append behind the split is refused")
            .isEqualTo(parent.next++ == SPLIT_AT + 1);
      }
      if (random.nextInt(8) == 0) {
        parent.checkpoint();
      } else if (parent.next > SPLIT_AT + 3) {
        parent.checkpointTwice();
      }
    }

    /**
     * A child without a directory is rebuilt, which is safe. One with a directory must have all
     * records, and remember its vote.
     */
    void check() throws IOException {
      Path child = homes.directory(id + 3);
      if (!disk.exists(child)) {
        boolean wasNoted =
            log.stream()
                .flatMap(one -> one.splits().stream())
                .anyMatch(split -> !split.unseeded().contains(id + 3));
        assertThat(mayLackSeed || !wasNoted).as("the child has its seed, seed %d", seed).isTrue();
        hasVoted = true;
        return;
      }
      homes.prepare(id + 3, Set.of());
      assertThat(disk.exists(child.resolve("voted")) || !hasVoted)
          .as("the child remembers its vote, seed %d", seed)
          .isTrue();
      for (GroupSpec group : GROUPS.subList(4, 7)) {
        Checkpoint first =
            new CheckpointStore(disk, new ReplicaFiles(child, group).checkpoints(), group.id())
                .readLatest()
                .orElseThrow();
        assertThat(AckWatermarks.read(disk, child, group.id()).orElseThrow().lastDurable())
            .isEqualTo(first.termIndex());
        try (var store =
            new DataGroupStateMachine(
                group.number(),
                disk,
                PartitionDirectories.open(disk, child),
                new OpenFileCache(10),
                PartitionListener.NONE)) {
          store.restore(Optional.of(first.stateBytes()));
          int partition = group.number() - 3;
          for (int offset = 0; offset < RECORDS; offset++) {
            var read = (PartitionRead.Batches) store.reader().read(TOPIC, partition, offset, 1);
            assertThat(RecordBatch.wrap(read.bytes()).maxTimestampMs())
                .as("the child, seed %d", seed)
                .isEqualTo(offset + 1);
          }
          assertThat(store.apply(entry(partition, 1)))
              .containsExactly(new CommandResult.Appended(RECORDS));
        }
      }
      disk.writeDurably(child.resolve("voted"), new byte[0]);
      seeded += hasVoted ? 0 : 1;
      hasVoted = true;
    }

    @Override
    public SplitCheckpoints seeds(int broker, int group, int size) throws IOException {
      ParentReplica parent = parents.get(group - 1);
      if (!parent.store.splitCheckpoints().isAvailableFor(size)) {
        throw new IOException("no seeds");
      }
      if (flaw == Flaw.PARENT_REPLAYS_INTO_SHARED_FILES) {
        parent.checkpoint();
      } else {
        parent.checkpointTwice();
      }
      return parent.store.splitCheckpoints();
    }

    @Override
    public int node() {
      return id;
    }

    @Override
    public Optional<AgreedHomes> agreed() {
      return Optional.of(new AgreedHomes(seen, CLUSTER, log.get(seen)));
    }

    @Override
    public void submit(TopologyCommand change) {
      late.add(change);
      if (random.nextInt(3) > 0) {
        apply(change);
      }
    }

    @Override
    public void stopAllBut(Set<Integer> brokers) {
      assertThat(brokers).as("the parent runs on").contains(id);
    }

    @Override
    public void run(Set<Integer> brokers, List<BrokerAssignment> all) {
      runs = brokers.contains(id + 3);
    }

    @Override
    public boolean isWhole(int broker) {
      return true;
    }

    @Override
    public Runnable offer(Reassignment move, TransferSource offer) {
      throw new AssertionError("nothing moves");
    }

    @Override
    public TransferSource connect(Reassignment move) {
      throw new AssertionError("nothing moves");
    }
  }
}
