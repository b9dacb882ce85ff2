package io.ottla.cluster.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.ObservedDeployment.Health;
import io.ottla.cluster.node.placement.ObservedDeployment.Liveness;
import io.ottla.cluster.node.placement.ObservedDeployment.ObservedBroker;
import io.ottla.cluster.node.placement.ObservedDeployment.ObservedNode;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlacementTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final long DISK_BYTES = 1L << 40;
  private static final long RESERVE_BYTES = 1L << 30;
  private static final BrokerName BROKER = new BrokerName(CLUSTER, 3);
  private static final BrokerName VOTER = new BrokerName(BrokerName.VOTERS, 3);

  private final Map<Integer, ObservedNode> nodes = new TreeMap<>();
  private final Map<BrokerName, ObservedBroker> brokers = new LinkedHashMap<>();
  private Topology topology = Topology.INITIAL;
  private long index;
  private final ReassignmentMonitor monitor = new ReassignmentMonitor();
  private final ReassignmentBackoff backoff = new ReassignmentBackoff();
  private long nowNanos;

  @ParameterizedTest
  @ValueSource(ints = {4, 6, 9, 30})
  void balancesOntoNewNodesWithNearMinimalReassignments(int nodeCount) {
    bootstrap(10);
    IntStream.rangeClosed(4, nodeCount).forEach(id -> putNode(id, Liveness.UP, "", DISK_BYTES));
    int minReassignments = 30 - 3 * (30 / nodeCount) - Math.min(3, 30 % nodeCount);
    assertThat(rebalance()).isBetween(minReassignments, minReassignments * 12 / 10);
    assertThat(nodes.keySet().stream().map(this::brokerCount))
        .allMatch(count -> count >= 30 / nodeCount && count <= Math.ceilDiv(30, nodeCount));
  }

  @Test
  @Tag("merge")
  void convergesAndEmptiesDrainedNodesUnderRandomMembershipChanges() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    bootstrap(6);
    for (int id = 4; id < TestScale.of(30, 100); id++) {
      long[] sizes = random.longs(6, 0, 10L << 30).toArray();
      brokers.replaceAll((name, _) ->
          new ObservedBroker(Health.IN_SYNC, sizes[ClusterLayout.cellOf(name.broker())]));
      putNode(id, Liveness.UP, "z" + random.nextInt(4), DISK_BYTES);
      if (nodes.size() > 9 || random.nextBoolean()) {
        int drainedNode = List.copyOf(nodes.keySet()).get(random.nextInt(nodes.size()));
        apply(new TopologyCommand.DrainNode(drainedNode, true));
        rebalance();
        apply(new TopologyCommand.RemoveNode(drainedNode));
        nodes.remove(drainedNode);
      }
      assertThat(rebalance()).as("seed %d", seed).isLessThan(40);
      long zones = nodes.values().stream().map(node -> node.capacity().zone()).distinct().count();
      for (BrokerName name : brokers.keySet()) {
        assertThat(
                topology.cellAssignments(name).stream()
                    .map(assignment -> nodes.get(assignment.node()).capacity().zone())
                    .distinct())
            .as("seed %d", seed)
            .hasSize((int) Math.min(3, zones));
      }
    }
  }

  @Test
  void rebuildsLostBrokerOnlyWithTwoInSyncPeersAndEnoughSpace() {
    bootstrap(1);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    putNode(3, Liveness.DOWN, "", DISK_BYTES);
    brokers.put(new BrokerName(CLUSTER, 3), new ObservedBroker(Health.UNAVAILABLE, 0));
    assertThat(rebalance()).isZero();
    putNode(3, Liveness.LOST, "", DISK_BYTES);
    brokers.put(new BrokerName(CLUSTER, 2), new ObservedBroker(Health.UNAVAILABLE, 0));
    rebalance();
    assertThat(brokerCount(4)).isZero();
    brokers.put(new BrokerName(CLUSTER, 2), new ObservedBroker(Health.IN_SYNC, DISK_BYTES / 2));
    putNode(4, Liveness.UP, "", DISK_BYTES / 2);
    rebalance();
    assertThat(brokerCount(4)).isZero();
    putNode(4, Liveness.UP, "", DISK_BYTES);
    assertThat(placement().nextCommand()).containsInstanceOf(TopologyCommand.RebuildBroker.class);
  }

  @Test
  void nodeWithoutMemoryForItsStateReceivesOnlyRequiredMoves() {
    bootstrap(2);
    nodes.put(
        4, new ObservedNode(Liveness.UP, new NodeCapacity("", DISK_BYTES, DISK_BYTES, 0, 99, 0)));

    assertThat(placement().placeNewCluster(1)).contains(List.of(1, 2, 3));
    assertThat(rebalance()).isZero();

    apply(new TopologyCommand.DrainNode(3, true));
    rebalance();
    assertThat(brokerCount(4)).isEqualTo(2);
  }

  @Test
  void cancelsHandoverWhenCellNeedsStoppedBroker() {
    bootstrap(2);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    apply(placement().nextCommand().orElseThrow());
    long reassignmentId = index;
    apply(new TopologyCommand.BeginHandover(reassignmentId));
    assertThat(placement().nextCommand()).isEmpty();
    brokers.replaceAll((_, _) -> new ObservedBroker(Health.UNAVAILABLE, 0));
    assertThat(placement().nextCommand())
        .contains(new TopologyCommand.CancelReassignment(reassignmentId));
  }

  @Test
  void handoverTimesOutAfterFiveMinutesButCopyDoesNot() {
    bootstrap(2);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    apply(placement().nextCommand().orElseThrow());
    long reassignmentId = index;
    assertThat(dueAtMinute(0)).isEmpty();
    assertThat(dueAtMinute(100)).isEmpty();
    apply(new TopologyCommand.BeginHandover(reassignmentId));
    assertThat(dueAtMinute(101)).isEmpty();
    assertThat(dueAtMinute(105)).isEmpty();
    assertThat(dueAtMinute(107)).contains(new TopologyCommand.CancelReassignment(reassignmentId));
  }

  @Test
  void splitBlocksReassignmentUntilNewBrokersAreBootstrappedOrRebuildable() {
    bootstrap(1);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    assertThat(placement().validateSplit(new TopologyCommand.BeginSplit(CLUSTER, 3, 300)))
        .get()
        .asString()
        .contains("100 brokers, but has memory or open files for only 99");
    apply(new TopologyCommand.BeginSplit(CLUSTER, 3, 6));
    long splitId = index;
    IntStream.rangeClosed(4, 6)
        .forEach(id ->
            brokers.put(
                new BrokerName(CLUSTER, id),
                new ObservedBroker(id == 4 ? Health.IN_SYNC : Health.UNAVAILABLE, 0)));
    apply(new TopologyCommand.MarkBootstrapped(splitId, List.of(4, 5)));
    assertThat(placement().nextCommand()).isEmpty();
    assertThat(dueAtMinute(0)).isEmpty();
    assertThat(dueAtMinute(2)).as("only one new broker is running").isEmpty();
    brokers.put(new BrokerName(CLUSTER, 5), new ObservedBroker(Health.IN_SYNC, 0));
    apply(dueAtMinute(2).orElseThrow());
    assertThat(topology.isPendingBootstrap(new BrokerName(CLUSTER, 6))).isFalse();
    assertThat(placement().nextCommand()).isPresent();
  }

  @Test
  void drainWaitsForPausedNodeUntilItIsDeclaredLost() {
    drainThirdOfFourNodes();
    stopNode(3);

    assertThat(placement().nextCommand()).isEmpty();
    assertWaiting(BROKER, WaitReason.NODE_UNREACHABLE, "`ottla node drain 3 --lost`");

    apply(new TopologyCommand.MarkLost(3, true));
    applyAll();
    assertThat(topology.rebuildOf(BROKER)).isPresent();
    assertThat(topology.validate(new TopologyCommand.RemoveNode(3), List.of(BROKER))).isPresent();
  }

  @Test
  void returningNodeGetsItsBrokerBackAndIsNoLongerLost() {
    drainThirdOfFourNodes();
    stopNode(3);
    apply(new TopologyCommand.MarkLost(3, true));
    applyAll();
    stopNode(2);
    assertWaiting(BROKER, WaitReason.PEER_NOT_IN_SYNC, "broker 2 on node 2");

    putNode(3, Liveness.UP, "", DISK_BYTES);
    applyAll();

    assertThat(topology.assignment(BROKER)).isEqualTo(new BrokerAssignment(3, 0));
    assertThat(topology.lost()).isEmpty();
    assertThat(topology.draining()).containsExactly(3);
  }

  @Test
  void failedBrokerOnFullNodeIsRebuiltOnlyWhenTheNodeIsDrained() {
    bootstrap(1);
    putNode(3, Liveness.STALE, "", 0);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    brokers.put(BROKER, new ObservedBroker(Health.FAILED, 1));
    assertThat(placement().nextCommand()).isEmpty();
    assertWaiting(BROKER, WaitReason.BROKER_NOT_IN_SYNC, "`ottla node drain 3`");

    apply(new TopologyCommand.DrainNode(3, true));
    applyAll();
    assertThat(topology.hostOf(BROKER)).isEqualTo(3);

    brokers.put(BROKER, new ObservedBroker(Health.LAGGING, 1));
    applyAll();
    assertThat(topology.hostOf(BROKER)).isEqualTo(4);
  }

  @Test
  void sourceCannotBeRemovedUntilItsVoterIsInSyncOnTheTarget() {
    long id = beginVoterMove();
    var remove = new TopologyCommand.RemoveNode(3);
    assertThat(topology.validate(remove, List.of(VOTER))).isPresent();

    apply(new TopologyCommand.FinishVoterMove(id));

    assertThat(topology.validate(remove, List.of(VOTER))).isEmpty();
  }

  @Test
  void stalledVoterMoveIsAbortedToANodeWithSpace() {
    long id = beginVoterMove();

    assertThat(dueAtMinute(0)).isEmpty();
    assertThat(dueAtMinute(1)).contains(new TopologyCommand.FinishVoterMove(id));
    putNode(4, Liveness.UP, "", 0);
    assertThat(dueAtMinute(1)).contains(new TopologyCommand.ReturnVoter(id));
  }

  @Test
  void voterReturnsToItsSourceAndTheFailedTargetIsDelayed() {
    long id = beginVoterMove();
    backoff.update(topology, nowNanos);
    putNode(4, Liveness.DOWN, "", DISK_BYTES);

    apply(placement().nextCommand().orElseThrow());
    backoff.update(topology, nowNanos);

    assertThat(topology.voterMove())
        .contains(new VoterMove(id + 1, VOTER, new BrokerAssignment(3, 0), 3));
    assertThat(topology.validate(new TopologyCommand.ReturnVoter(id), List.of())).isPresent();

    brokers.put(VOTER, new ObservedBroker(Health.IN_SYNC, 0));
    apply(placement().nextCommand().orElseThrow());
    backoff.update(topology, nowNanos);

    assertThat(topology.voterMove()).isEmpty();
    assertThat(backoff.delayedMoves(nowNanos)).containsExactly(new Move(VOTER, 4));
  }

  @Test
  void voterMoveIsNotAbortedWhileTheQuorumNeedsItsDirectory() {
    beginVoterMove();
    brokers.put(new BrokerName(BrokerName.VOTERS, 1), new ObservedBroker(Health.UNAVAILABLE, 0));
    putNode(4, Liveness.DOWN, "", DISK_BYTES);

    assertThat(dueAtMinute(0)).isEmpty();
    assertThat(dueAtMinute(1)).isEmpty();
    assertThat(placement().nextCommand()).isEmpty();
  }

  @Test
  void quorumRecoveryEndsAVoterMove() {
    beginVoterMove();

    assertThat(topology.withNewVoters(List.of(1, 2, 3), 100).voterMove()).isEmpty();
  }

  private long beginVoterMove() {
    drainThirdOfFourNodes();
    apply(placement().nextCommand().orElseThrow());
    brokers.put(VOTER, new ObservedBroker(Health.UNAVAILABLE, 0));
    return topology.voterMove().orElseThrow().id();
  }

  @Test
  void drainReportsHowMuchSpaceTheOnlyTargetLacks() {
    drainThirdOfFourNodes();
    putNode(4, Liveness.UP, "", DISK_BYTES * 19 / 100);

    applyAll();

    assertThat(topology.hostOf(VOTER)).isEqualTo(4);
    assertWaiting(BROKER, WaitReason.NO_DISK_SPACE, "free 10486 MiB");
  }

  @Test
  void nothingMovesToNodeThatIsStaleOrAtItsReserve() {
    drainThirdOfFourNodes();

    putNode(4, Liveness.UP, "", RESERVE_BYTES);
    assertThat(placement().nextCommand()).isEmpty();
    assertWaiting(VOTER, WaitReason.NO_DISK_SPACE, "node 4");

    putNode(4, Liveness.STALE, "", DISK_BYTES);
    assertThat(placement().nextCommand()).isEmpty();
    assertWaiting(VOTER, WaitReason.NODE_STALE, "node 4");
  }

  @Test
  void nothingIsHandedOverWhileAPeerIsStale() {
    drainThirdOfFourNodes();

    putNode(2, Liveness.STALE, "", DISK_BYTES);

    assertThat(placement().nextCommand()).isEmpty();
    assertWaiting(VOTER, WaitReason.NODE_STALE, "node 2");
    assertWaiting(BROKER, WaitReason.NODE_STALE, "node 2");
  }

  @Test
  void cancelsCopyWhenAPeerBecomesStale() {
    drainThirdOfFourNodes();
    applyAll();

    putNode(2, Liveness.STALE, "", DISK_BYTES);

    assertThat(placement().nextCommand())
        .containsInstanceOf(TopologyCommand.CancelReassignment.class);
  }

  @Test
  void rebuildReportsAStalePeer() {
    drainThirdOfFourNodes();
    stopNode(3);
    apply(new TopologyCommand.MarkLost(3, true));
    applyAll();

    putNode(2, Liveness.STALE, "", DISK_BYTES);

    assertWaiting(BROKER, WaitReason.NODE_STALE, "node 2");
  }

  @Test
  void cellWithoutAMajorityDoesNotBlockTheRebuildsOfOthers() {
    bootstrap(2);
    apply(new TopologyCommand.AssignCluster(CLUSTER, List.of(1, 2, 3, 3, 4, 5)));
    putNode(3, Liveness.LOST, "", DISK_BYTES);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    putNode(5, Liveness.LOST, "", DISK_BYTES);
    for (int id : List.of(3, 4, 6)) {
      brokers.put(new BrokerName(CLUSTER, id), new ObservedBroker(Health.UNAVAILABLE, 0));
    }
    brokers.put(new BrokerName(CLUSTER, 5), new ObservedBroker(Health.LAGGING, 0));

    applyAll();

    assertThat(topology.movesInProgress()).containsExactly(new Move(BROKER, 4));
  }

  @Test
  void cancelsCopyWhenItsTargetReachesTheReserve() {
    drainThirdOfFourNodes();
    applyAll();

    putNode(4, Liveness.UP, "", RESERVE_BYTES + 1000);

    assertThat(placement().nextCommand())
        .containsInstanceOf(TopologyCommand.CancelReassignment.class);
  }

  @Test
  void rebuildOfLostPeerTakesPrecedenceOverCopy() {
    drainThirdOfFourNodes();
    applyAll();

    stopNode(2);
    putNode(2, Liveness.LOST, "", DISK_BYTES);
    applyAll();

    assertThat(topology.movesInProgress()).containsExactly(new Move(new BrokerName(CLUSTER, 2), 4));
  }

  @Test
  void cancelledReassignmentBacksOffExponentiallyForItsTargetOnly() {
    drainThirdOfFourNodes();
    applyAll();

    for (int delaySeconds : List.of(5, 10, 20)) {
      cancelReassignment();
      assertWaiting(BROKER, WaitReason.BACKING_OFF, "node 4");
      nowNanos += TimeUnit.SECONDS.toNanos(delaySeconds) - 1;
      assertThat(placement().nextCommand()).isEmpty();
      nowNanos++;
      applyAll();
    }
    cancelReassignment();
    putNode(5, Liveness.UP, "", DISK_BYTES);
    applyAll();

    assertThat(topology.movesInProgress()).containsExactly(new Move(BROKER, 5));
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 6, 7, 10})
  void suggestedSplitPutsAllUnusedNodesToWork(int nodeCount) {
    bootstrap(1);
    IntStream.rangeClosed(4, nodeCount).forEach(id -> putNode(id, Liveness.UP, "", DISK_BYTES));
    assertThat(placement().unusedNodes()).hasSize(nodeCount - 3);
    var split = placement().unusedNodes().getFirst().split().orElseThrow();
    assertThat(split.brokers()).isBetween(nodeCount, nodeCount + 2);

    apply(split);
    long splitId = index;
    List<Integer> added = IntStream.rangeClosed(4, split.brokers()).boxed().toList();
    added.forEach(
        id -> brokers.put(new BrokerName(CLUSTER, id), new ObservedBroker(Health.IN_SYNC, 0)));
    apply(new TopologyCommand.MarkBootstrapped(splitId, added));
    apply(new TopologyCommand.FinishSplit(splitId));
    assertThat(placement().unusedNodes()).isEmpty();
    rebalance();

    assertThat(nodes.keySet()).allMatch(node -> brokerCount(node) > 0);
  }

  @Test
  void suggestsNoSplitForNodeThatLacksSpace() {
    bootstrap(2);
    putNode(4, Liveness.UP, "", DISK_BYTES / 10);

    Placement.UnusedNode unused = placement().unusedNodes().getFirst();

    assertThat(unused.detail()).contains("the disk of node 4");
    assertThat(unused.split()).isEmpty();
  }

  private void drainThirdOfFourNodes() {
    bootstrap(1);
    putNode(4, Liveness.UP, "", DISK_BYTES);
    apply(new TopologyCommand.DrainNode(3, true));
  }

  private void stopNode(int node) {
    putNode(node, Liveness.DOWN, "", DISK_BYTES);
    brokers.put(new BrokerName(CLUSTER, node), new ObservedBroker(Health.UNAVAILABLE, 0));
  }

  private void cancelReassignment() {
    apply(new TopologyCommand.CancelReassignment(topology.reassignments().getFirst().id()));
  }

  /** Applies the placement's commands, without completing any copy or rebuild of a broker. */
  private void applyAll() {
    for (var next = placement().nextCommand(); next.isPresent(); next = placement().nextCommand()) {
      apply(next.get());
      if (next.get() instanceof TopologyCommand.RebuildBroker rebuild
          && !rebuild.name().isVoter()) {
        brokers.put(rebuild.name(), new ObservedBroker(Health.UNAVAILABLE, 0));
      }
      assertThat(index).isLessThan(100);
    }
  }

  private void assertWaiting(BrokerName name, WaitReason reason, String detail) {
    assertThat(placement().waiting())
        .hasEntrySatisfying(
            name,
            obstacle -> {
              assertThat(obstacle.reason()).isEqualTo(reason);
              assertThat(obstacle.detail()).contains(detail);
            });
  }

  private Optional<TopologyCommand> dueAtMinute(int minutes) {
    return monitor.nextCommand(topology, placement(), TimeUnit.MINUTES.toNanos(minutes));
  }

  private void bootstrap(int cells) {
    for (int id = 1; id <= 3; id++) {
      putNode(id, Liveness.UP, "", DISK_BYTES);
      brokers.put(new BrokerName(BrokerName.VOTERS, id), new ObservedBroker(Health.IN_SYNC, 0));
    }
    apply(
        new TopologyCommand.AssignCluster(
            CLUSTER, placement().placeNewCluster(cells).orElseThrow()));
    IntStream.rangeClosed(1, 3 * cells)
        .forEach(
            id -> brokers.put(new BrokerName(CLUSTER, id), new ObservedBroker(Health.IN_SYNC, 0)));
  }

  private void putNode(int id, Liveness presence, String zone, long usableBytes) {
    nodes.put(
        id,
        new ObservedNode(
            presence, new NodeCapacity(zone, DISK_BYTES, usableBytes, RESERVE_BYTES, 99, 99)));
  }

  private Placement placement() {
    backoff.update(topology, nowNanos);
    return new Placement(
        new ObservedDeployment(topology, nodes, brokers), backoff.delayedMoves(nowNanos));
  }

  private long brokerCount(int node) {
    return brokers.keySet().stream()
        .filter(name -> name.cluster().equals(CLUSTER) && topology.assignment(name).node() == node)
        .count();
  }

  /**
   * Applies placement decisions until none is left. Starts as many concurrent reassignments as
   * allowed before completing the oldest.
   *
   * @return the number of commands that the placement proposed
   */
  private int rebalance() {
    int commands = 0;
    for (var next = placement().nextCommand();
        next.isPresent() || !topology.reassignments().isEmpty();
        next = placement().nextCommand()) {
      if (next.isPresent()) {
        apply(next.get());
        commands++;
        assertThat(commands).isLessThan(200);
      } else {
        long reassignmentId = topology.reassignments().getFirst().id();
        apply(new TopologyCommand.BeginHandover(reassignmentId));
        apply(new TopologyCommand.FinishReassignment(reassignmentId));
      }
    }
    return commands;
  }

  private void apply(TopologyCommand command) {
    assertThat(topology.validate(command, List.copyOf(brokers.keySet()))).isEmpty();
    topology = topology.apply(command, ++index);
    brokers
        .keySet()
        .forEach(name ->
            assertThat(topology.cellAssignments(name).stream().map(BrokerAssignment::node))
                .doesNotHaveDuplicates());
  }
}
