package io.ottla.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.Placement.Presence;
import io.ottla.cluster.placement.Placement.SeenBroker;
import io.ottla.cluster.placement.Placement.SeenNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlacementTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final long DISK = 1L << 40;

  private final Map<Integer, SeenNode> nodes = new TreeMap<>();
  private final Map<BrokerName, SeenBroker> brokers = new LinkedHashMap<>();
  private Topology topology = Topology.FOUNDED;
  private long index;
  private final ReassignmentMonitor steps = new ReassignmentMonitor();

  @ParameterizedTest
  @ValueSource(ints = {4, 6, 9, 30})
  void newNodesGetTheirShareWithNoNeedlessMove(int count) {
    found(10);
    IntStream.rangeClosed(4, count).forEach(id -> node(id, Presence.UP, "", DISK));
    int fewest = 30 - 3 * (30 / count) - Math.min(3, 30 % count);
    assertThat(settle()).isBetween(fewest, fewest * 12 / 10);
    assertThat(nodes.keySet().stream().map(this::held))
        .allMatch(held -> held >= 30 / count && held <= Math.ceilDiv(30, count));
  }

  @Test
  void whateverComesAndGoesMovesEndAndDrainedNodesAreEmpty() {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    found(6);
    for (int id = 4; id < 100; id++) {
      long[] sizes = random.longs(6, 0, 10L << 30).toArray();
      brokers.replaceAll(
          (name, _) -> new SeenBroker(true, sizes[ClusterLayout.cellOf(name.broker())]));
      node(id, Presence.UP, "z" + random.nextInt(4), DISK);
      if (nodes.size() > 9 || random.nextBoolean()) {
        int leaving = List.copyOf(nodes.keySet()).get(random.nextInt(nodes.size()));
        apply(new TopologyCommand.DrainNode(leaving, true));
        settle();
        apply(new TopologyCommand.RemoveNode(leaving));
        nodes.remove(leaving);
      }
      assertThat(settle()).as("seed %d", seed).isLessThan(40);
      long zones = nodes.values().stream().map(node -> node.room().zone()).distinct().count();
      for (BrokerName name : brokers.keySet()) {
        assertThat(
                topology.cellOf(name).stream()
                    .map(home -> nodes.get(home.node()).room().zone())
                    .distinct())
            .as("seed %d", seed)
            .hasSize((int) Math.min(3, zones));
      }
    }
  }

  @Test
  void aLostNodesBrokerIsRemadeOnlyFromTwoWholeOnesAndWhereThereIsRoom() {
    found(1);
    node(4, Presence.UP, "", DISK);
    node(3, Presence.AWAY, "", DISK);
    brokers.put(new BrokerName(CLUSTER, 3), new SeenBroker(false, 0));
    assertThat(settle()).isZero();
    node(3, Presence.LOST, "", DISK);
    brokers.put(new BrokerName(CLUSTER, 2), new SeenBroker(false, 0));
    settle();
    assertThat(held(4)).isZero();
    brokers.put(new BrokerName(CLUSTER, 2), new SeenBroker(true, DISK / 2));
    node(4, Presence.UP, "", DISK / 2);
    settle();
    assertThat(held(4)).isZero();
    node(4, Presence.UP, "", DISK);
    assertThat(placement().next()).containsInstanceOf(TopologyCommand.RemakeBroker.class);
  }

  @Test
  void aBrokerThatStandsStillStartsAgainIfItsCellNeedsIt() {
    found(2);
    node(4, Presence.UP, "", DISK);
    apply(placement().next().orElseThrow());
    long move = index;
    apply(new TopologyCommand.HandOverMove(move));
    assertThat(placement().next()).isEmpty();
    brokers.replaceAll((_, _) -> new SeenBroker(false, 0));
    assertThat(placement().next()).contains(new TopologyCommand.WithdrawMove(move));
  }

  @Test
  void aHandOverIsWithdrawnAfterFiveMinutesButALongCopyIsNot() {
    found(2);
    node(4, Presence.UP, "", DISK);
    apply(placement().next().orElseThrow());
    long move = index;
    assertThat(dueAt(0)).isEmpty();
    assertThat(dueAt(100)).isEmpty();
    apply(new TopologyCommand.HandOverMove(move));
    assertThat(dueAt(101)).isEmpty();
    assertThat(dueAt(105)).isEmpty();
    assertThat(dueAt(107)).contains(new TopologyCommand.WithdrawMove(move));
  }

  @Test
  void aSplitHoldsItsBrokersUntilEachNewOneIsSeededOrCanBeRebuilt() {
    found(1);
    node(4, Presence.UP, "", DISK);
    assertThat(placement().objection(new TopologyCommand.BeginSplit(CLUSTER, 3, 300)))
        .get()
        .asString()
        .contains("100 brokers, and has memory for 99");
    apply(new TopologyCommand.BeginSplit(CLUSTER, 3, 6));
    long split = index;
    IntStream.rangeClosed(4, 6)
        .forEach(id -> brokers.put(new BrokerName(CLUSTER, id), new SeenBroker(id == 4, 0)));
    apply(new TopologyCommand.NoteSeeds(split, List.of(4, 5)));
    assertThat(placement().next()).isEmpty();
    assertThat(dueAt(0)).isEmpty();
    assertThat(dueAt(2)).as("only one runs").isEmpty();
    brokers.put(new BrokerName(CLUSTER, 5), new SeenBroker(true, 0));
    apply(dueAt(2).orElseThrow());
    assertThat(topology.isUnseeded(new BrokerName(CLUSTER, 6))).isFalse();
    assertThat(placement().next()).isPresent();
  }

  private Optional<TopologyCommand> dueAt(int minutes) {
    return steps.due(topology, placement()::canSpareSeeds, TimeUnit.MINUTES.toNanos(minutes));
  }

  private void found(int cells) {
    for (int id = 1; id <= 3; id++) {
      node(id, Presence.UP, "", DISK);
      brokers.put(new BrokerName(BrokerName.VOTERS, id), new SeenBroker(true, 0));
    }
    apply(
        new TopologyCommand.SettleCluster(CLUSTER, placement().ofNewCluster(cells).orElseThrow()));
    IntStream.rangeClosed(1, 3 * cells)
        .forEach(id -> brokers.put(new BrokerName(CLUSTER, id), new SeenBroker(true, 0)));
  }

  private void node(int id, Presence presence, String zone, long usableBytes) {
    nodes.put(id, new SeenNode(presence, new NodeCapacity(zone, DISK, usableBytes, 99)));
  }

  private Placement placement() {
    return new Placement(topology, nodes, brokers);
  }

  private long held(int node) {
    return brokers.keySet().stream()
        .filter(name -> name.cluster().equals(CLUSTER) && topology.home(name).node() == node)
        .count();
  }

  /**
   * Begins as many moves as may run side by side, and ends the oldest. Returns the number of all.
   */
  private int settle() {
    int changes = 0;
    for (var next = placement().next();
        next.isPresent() || !topology.moves().isEmpty();
        next = placement().next()) {
      if (next.isPresent()) {
        apply(next.get());
        changes++;
        assertThat(changes).isLessThan(200);
      } else {
        long move = topology.moves().getFirst().id();
        apply(new TopologyCommand.HandOverMove(move));
        apply(new TopologyCommand.FinishMove(move));
      }
    }
    return changes;
  }

  private void apply(TopologyCommand change) {
    assertThat(topology.refusal(change, List.copyOf(brokers.keySet()))).isEmpty();
    topology = topology.after(change, ++index);
    brokers
        .keySet()
        .forEach(
            name ->
                assertThat(topology.cellOf(name).stream().map(BrokerAssignment::node))
                    .doesNotHaveDuplicates());
  }
}
