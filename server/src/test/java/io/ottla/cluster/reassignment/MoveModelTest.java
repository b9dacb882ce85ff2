package io.ottla.cluster.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.SplitCheckpoints;
import java.io.IOException;
import java.nio.ByteBuffer;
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
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Moves one broker between three nodes, with the real code on disks that forget. The power goes at
 * any operation, nodes hear late, and changes are lost, late or doubled.
 */
class MoveModelTest {
  private static final Path HOME = Path.of("/data");
  private static final BrokerName NAME = new BrokerName(new UUID(1, 1), 1);
  private static final List<Integer> NODES = List.of(1, 4, 5);
  static final ClusterIdentity CLUSTER =
      new ClusterIdentity(
          NAME.cluster(),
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
          List.of());

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<Topology> log = new ArrayList<>(List.of(Topology.FOUNDED));
  private final List<TopologyCommand> late = new ArrayList<>();
  private final Map<Integer, ModelNode> nodes = new TreeMap<>();
  private Flaw flaw = Flaw.NONE;
  private boolean isHostile = true;
  private int acked;
  private int finished;

  enum Flaw {
    NONE,
    BROKER_NOT_STOPPED,
    FINISHED_AFTER_WITHDRAWAL
  }

  @Test
  void exactlyOneDirectoryCountsAndItHasAllThatWasAcked() throws Exception {
    attack(100 * Integer.getInteger("ottla.rounds", 1));
    isHostile = false;
    for (int step = 0; step < 10; step++) {
      for (ModelNode node : nodes.values()) {
        node.disk.failPowerAfter(Integer.MAX_VALUE);
        node.seen = log.size() - 1;
        node.attempt(0);
        node.attempt(1);
      }
    }
    assertThat(log.getLast().moves()).as("seed %d", seed).isEmpty();
    assertThat(nodes.values().stream().filter(node -> node.runs).map(ModelNode::node))
        .as("seed %d", seed)
        .containsExactly(log.getLast().home(NAME).node());
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void theModelConvictsAFlaw(Flaw given) {
    flaw = given;
    assertThatThrownBy(() -> attack(3000)).hasMessageContaining("the broker that runs");
  }

  @Test
  void aDirectoryThatGoesOnAloneForgetsItsMoves() throws IOException {
    ModelNode node = new ModelNode(1);
    node.homes.leave(1, 17);
    BrokerDirectories alone = homes(node.disk, file(node.disk), false);
    alone.open();
    assertThat(alone.stay(1)).isEqualTo(new ClusterFile.Stay(0, 0));
  }

  private void attack(int moves) throws Exception {
    for (int id : NODES) {
      nodes.put(id, new ModelNode(id));
    }
    for (long step = 0; finished < moves; step++) {
      assertThat(step).as("moves stand still, seed %d", seed).isLessThan(20_000L * (finished + 1));
      ModelNode node = nodes.get(NODES.get(random.nextInt(3)));
      switch (random.nextInt(60)) {
        case 0 -> node.disk.failPowerAfter(random.nextInt(120));
        case 1 ->
            log.getLast()
                .moveOf(NAME)
                .ifPresent(move -> apply(new TopologyCommand.WithdrawMove(move.id())));
        case 2, 3, 4 -> {
          if (!late.isEmpty()) {
            apply(late.remove(random.nextInt(late.size())));
          }
        }
        case 5, 6, 7, 8, 9, 10 -> {
          if (node.isWhole(1)) {
            apply(new TopologyCommand.BeginMove(NAME, node.id, log.getLast().cellOf(NAME)));
          }
        }
        default -> {
          node.seen = random.nextInt(node.seen, log.size());
          node.attempt(random.nextInt(3));
        }
      }
    }
  }

  private void apply(TopologyCommand change) {
    Topology before = log.getLast();
    if (flaw == Flaw.FINISHED_AFTER_WITHDRAWAL
        && change instanceof TopologyCommand.FinishMove(long id)
        && before.home(NAME).since() < id) {
      before = log.get((int) id).after(new TopologyCommand.HandOverMove(id), id);
    }
    if (before.refusal(change, List.of(NAME)).isEmpty()) {
      log.add(before.after(change, log.size()));
      finished += change instanceof TopologyCommand.FinishMove ? 1 : 0;
    }
  }

  static BrokerDirectories homes(Disk disk, ClusterFile file, boolean isSpread) {
    var clock = GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());
    return new BrokerDirectories(
        new BrokerDirectories.Storage(disk, clock, List.of(HOME), isSpread),
        file,
        ClusterLayout.groups(file.identity()));
  }

  static ClusterFile file(Disk disk) throws IOException {
    return ((ClusterFiles.ClusterCopies.Whole) new ClusterFiles(disk, List.of(HOME)).read("c"))
        .file();
  }

  static boolean hasPower(Disk disk) {
    try {
      disk.forceDirectory(HOME);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private final class ModelNode implements ReassignmentContext {
    final int id;
    final SimulatedDisk disk = new SimulatedDisk();
    final Map<Long, TransferSource> offers = new HashMap<>();
    BrokerDirectories homes;
    AssignmentReconciler keeper;
    ReassignmentTarget target;
    int seen;
    boolean runs;
    boolean isToStart;

    ModelNode(int id) throws IOException {
      this.id = id;
      disk.createDirectoriesDurably(HOME);
      homes = homes(disk, ClusterFile.creating(CLUSTER, -1), true);
      homes.announce();
      homes.create(broker -> broker == id, false);
      homes.ready();
      if (id == 1) {
        ack();
      }
      restart();
    }

    /** Sometimes the node comes back with an older view, which it should never have. */
    void restart() throws IOException {
      disk.powerCycle(random);
      runs = false;
      isToStart = false;
      offers.clear();
      seen = Math.max(0, seen - (isHostile ? random.nextInt(4) : 0));
      homes = homes(disk, file(disk), true);
      homes.open();
      keeper = new AssignmentReconciler(CLUSTER, disk, homes, this);
      target = new ReassignmentTarget(CLUSTER, disk, homes, this, () -> false);
    }

    void attempt(int what) throws IOException, InterruptedException {
      try {
        if (what == 0) {
          keeper.settle(agreed().orElseThrow());
        } else if (what == 1) {
          target.step(agreed().orElseThrow());
        }
        if (isToStart && !runs) {
          homes.prepare(1, Set.of(2, 3));
          runs = true;
        }
        if (runs) {
          check();
          ack();
        }
      } catch (IOException e) {
        if (!hasPower(disk)) {
          restart();
        }
      }
    }

    void check() throws IOException {
      Path vote = homes.directory(1).resolve("raft/vote");
      assertThat(nodes.values().stream().filter(node -> node.runs))
          .as("the broker that runs, seed %d", seed)
          .hasSize(1);
      assertThat(disk.exists(vote) ? ByteBuffer.wrap(disk.readAll(vote)).getInt() : -1)
          .as("the broker that runs, seed %d", seed)
          .isGreaterThanOrEqualTo(acked);
    }

    void ack() throws IOException {
      Path raft = homes.directory(1).resolve("raft");
      disk.createDirectoriesDurably(raft);
      disk.writeDurably(
          raft.resolve("vote"),
          ByteBuffer.allocate(4 + random.nextInt(4)).putInt(acked + 1).array());
      acked++;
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
      if (isHostile && random.nextInt(4) == 0) {
        late.add(change);
      }
      if (!isHostile || random.nextInt(3) > 0) {
        apply(change);
      }
    }

    @Override
    public void stopAllBut(Set<Integer> brokers) {
      isToStart &= brokers.contains(1);
      runs &= brokers.contains(1) || flaw == Flaw.BROKER_NOT_STOPPED;
    }

    @Override
    public void run(Set<Integer> brokers, List<BrokerAssignment> all) {
      isToStart = brokers.contains(1);
    }

    @Override
    public boolean isWhole(int broker) {
      return broker != 1 || nodes.get(log.get(seen).home(NAME).node()).runs;
    }

    @Override
    public Runnable offer(Reassignment move, TransferSource offer) {
      offers.put(move.id(), offer);
      return () -> offers.remove(move.id());
    }

    @Override
    public SplitCheckpoints seeds(int broker, int group, int size) {
      throw new AssertionError("nothing splits");
    }

    @Override
    public TransferSource connect(Reassignment move) throws IOException {
      return Optional.ofNullable(nodes.get(move.from()).offers.get(move.id()))
          .orElseThrow(() -> new IOException("no offer"));
    }
  }
}
