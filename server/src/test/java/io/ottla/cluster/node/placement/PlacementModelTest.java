package io.ottla.cluster.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.placement.ObservedDeployment.Health;
import io.ottla.cluster.node.placement.ObservedDeployment.Liveness;
import io.ottla.cluster.node.placement.ObservedDeployment.ObservedBroker;
import io.ottla.cluster.node.placement.ObservedDeployment.ObservedNode;
import io.ottla.cluster.node.placement.TopologyCommand.AssignCluster;
import io.ottla.cluster.node.placement.TopologyCommand.BeginHandover;
import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.BeginVoterMove;
import io.ottla.cluster.node.placement.TopologyCommand.DrainNode;
import io.ottla.cluster.node.placement.TopologyCommand.FinishReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.FinishVoterMove;
import io.ottla.cluster.node.placement.TopologyCommand.MarkLost;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import io.ottla.cluster.node.placement.TopologyCommand.ReturnVoter;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Randomized model test of {@link Placement} and {@link Topology}. Nodes pause, fill up, are lost
 * and return, brokers fail, an operator drains nodes, and commands are duplicated. The model tracks
 * the directories on its own, and checks after each step:
 *
 * <ul>
 *   <li>Add before remove: the authoritative directory of each broker is complete, and no other
 *       directory has taken part in Raft since it last did.
 *   <li>Each voter has a complete directory, or can take one over without a quorum. It is rebuilt
 *       instead only if a node that it depends on is down or lost, and the other two are in sync.
 *   <li>A directory is given up only after a timeout or an order.
 *   <li>Nothing is sent to a node that is stale or short of space.
 *   <li>If no command is possible, each broker that should leave its node has a reason.
 * </ul>
 */
@Tag("merge")
class PlacementModelTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final long DISK_BYTES = 1L << 40;
  private static final long RESERVE_BYTES = 1L << 30;
  private static final long BROKER_BYTES = 1L << 30;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final Map<Integer, Liveness> liveness = new TreeMap<>();
  private final Set<Integer> fullNodes = new HashSet<>();
  private final List<BrokerName> names = new ArrayList<>();
  private final Set<Directory> complete = new HashSet<>();
  private final Set<Directory> failed = new HashSet<>();

  /** The assignment index of the last directory of each broker that took part in Raft. */
  private final Map<BrokerName, Long> lastActive = new HashMap<>();

  private final List<TopologyCommand> submitted = new ArrayList<>();
  private final ReassignmentBackoff backoff = new ReassignmentBackoff();
  private Topology topology = Topology.INITIAL;
  private long index;
  private long nowNanos;

  private record Directory(BrokerName name, BrokerAssignment assignment) {}

  @ParameterizedTest
  @CsvSource({"4, 1", "5, 2", "7, 3"})
  void addsBeforeItRemovesAndExplainsEveryWait(int nodeCount, int cells) {
    bootstrap(nodeCount, cells);
    int rounds = TestScale.of(16, 40);
    for (int round = 0; round < rounds * Integer.getInteger("ottla.rounds", 1); round++) {
      for (int step = 0; step < 60; step++) {
        switch (random.nextInt(4)) {
          case 0 -> injectFault(1 + random.nextInt(nodeCount));
          case 1 -> advance(names.get(random.nextInt(names.size())));
          default -> runController();
        }
      }
      repair();
      settle();

      int lostNode = 1 + random.nextInt(nodeCount);
      liveness.put(lostNode, Liveness.LOST);
      settle();
      assertThat(names).as("seed %d", seed).noneMatch(name -> topology.hostOf(name) == lostNode);
      liveness.put(lostNode, Liveness.UP);
    }
  }

  private void bootstrap(int nodeCount, int cells) {
    IntStream.rangeClosed(1, nodeCount).forEach(node -> liveness.put(node, Liveness.UP));
    IntStream.rangeClosed(1, 3).forEach(id -> names.add(new BrokerName(BrokerName.VOTERS, id)));
    List<Integer> chosen = placement().placeNewCluster(cells).orElseThrow();
    topology = topology.apply(new AssignCluster(CLUSTER, chosen), ++index);
    IntStream.rangeClosed(1, 3 * cells).forEach(id -> names.add(new BrokerName(CLUSTER, id)));
    names.forEach(name -> complete.add(assignedDirectory(name)));
  }

  private void injectFault(int node) {
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> liveness.put(node, List.of(Liveness.values()).get(random.nextInt(5)));
      case 3 -> fullNodes.add(node);
      case 4 -> failed.add(assignedDirectory(names.get(random.nextInt(3, names.size()))));
      case 5, 6 -> apply(new DrainNode(node, !topology.draining().contains(node)));
      case 7 -> apply(new MarkLost(node, !isReachable(node)));
      case 8 -> {
        if (!submitted.isEmpty()) {
          apply(submitted.get(random.nextInt(Math.max(0, submitted.size() - 5), submitted.size())));
        }
      }
      default -> repair(node);
    }
  }

  private void repair(int node) {
    liveness.put(node, Liveness.UP);
    fullNodes.remove(node);
    failed.removeIf(directory -> directory.assignment().node() == node);
  }

  private void repair() {
    for (int node : liveness.keySet()) {
      repair(node);
      apply(new DrainNode(node, false));
    }
  }

  /** Runs without new faults until nothing is left to do. */
  private void settle() {
    boolean isDone = false;
    for (int step = 0; !isDone; step++) {
      assertThat(step).as("steps to settle, seed %d", seed).isLessThan(200);
      nowNanos += TimeUnit.MINUTES.toNanos(1);
      names.forEach(this::advance);
      isDone =
          !runController()
              && topology.movesInProgress().isEmpty()
              && placement().waiting().isEmpty();
    }
    assertThat(names).as("seed %d", seed).allMatch(name -> health(name) == Health.IN_SYNC);
  }

  /** Takes the next step that the nodes would take for a broker. */
  private void advance(BrokerName name) {
    Reassignment reassignment = topology.reassignmentOf(name).orElse(null);
    VoterMove voterMove =
        topology.voterMove().filter(move -> move.name().equals(name)).orElse(null);
    if (voterMove != null) {
      if (canWrite(voterMove.to())
          && canWrite(voterMove.from())
          && (hasDirectory(name) || arePeersInSync(name))) {
        complete.add(assignedDirectory(name));
      }
    } else if (reassignment == null) {
      if (canWrite(topology.assignment(name).node()) && arePeersInSync(name)) {
        complete.add(assignedDirectory(name));
      }
    } else if (canWrite(reassignment.to()) && isReachable(reassignment.from())) {
      if (reassignment.isHandingOver()) {
        complete.add(
            new Directory(name, new BrokerAssignment(reassignment.to(), reassignment.id())));
        apply(new FinishReassignment(reassignment.id()));
      } else if (arePeersInSync(name)) {
        apply(new BeginHandover(reassignment.id()));
      }
    }
  }

  /** Runs one step of the controller, and returns whether it issued a command. */
  private boolean runController() {
    nowNanos += TimeUnit.SECONDS.toNanos(1);
    backoff.update(topology, nowNanos);
    Placement placement = placement();
    Optional<TopologyCommand> next = placement.nextCommand();
    if (next.isEmpty()) {
      assertThat(names.stream().filter(this::shouldLeave).toList())
          .as("brokers that need a reason, seed %d", seed)
          .isSubsetOf(placement.waiting().keySet());
      return false;
    }
    TopologyCommand command = next.get();
    assertThat(topology.validate(command, names)).as("%s, seed %d", command, seed).isEmpty();
    assertThat(isJustified(command)).as("%s, seed %d", command, seed).isTrue();
    submitted.add(command);
    backoff.onCommand(command);
    apply(command);
    return true;
  }

  private boolean shouldLeave(BrokerName name) {
    int node = topology.hostOf(name);
    return topology.movesInProgress().stream().noneMatch(move -> move.name().equals(name))
        && (topology.draining().contains(node)
            || isLost(node)
            || (fullNodes.contains(node) && isReachable(node) && !name.isVoter()));
  }

  private boolean isJustified(TopologyCommand command) {
    return switch (command) {
      case BeginReassignment begin -> canWrite(begin.to()) && arePeersInSync(begin.name());
      case RebuildBroker rebuild ->
          canWrite(rebuild.to()) && arePeersInSync(rebuild.name()) && mayRebuild(rebuild.name());
      case BeginVoterMove begin -> canWrite(begin.to()) && arePeersInSync(begin.name());
      case FinishVoterMove _ ->
          topology
              .voterMove()
              .filter(move -> health(move.name()) == Health.IN_SYNC || mayAbort(move))
              .isPresent();
      case ReturnVoter _ -> mayAbort(topology.voterMove().orElseThrow());
      default -> true;
    };
  }

  private boolean mayAbort(VoterMove move) {
    return arePeersInSync(move.name()) && !(isReachable(move.from()) && isReachable(move.to()));
  }

  /** Returns whether a voter has a complete directory on its node, or on the source of its move. */
  private boolean hasDirectory(BrokerName voter) {
    return complete.contains(assignedDirectory(voter))
        || topology
            .voterMove()
            .filter(move -> move.name().equals(voter))
            .filter(move -> complete.contains(new Directory(voter, move.source())))
            .isPresent();
  }

  private long votersWithDirectory() {
    return names.stream().filter(name -> name.isVoter() && hasDirectory(name)).count();
  }

  private boolean mayRebuild(BrokerName name) {
    int node = topology.hostOf(name);
    return isLost(node)
        || (topology.draining().contains(node)
            && isReachable(node)
            && health(name) == Health.FAILED);
  }

  private void apply(TopologyCommand command) {
    if (topology.validate(command, names).isPresent()) {
      return;
    }
    boolean givesUpCopy =
        command instanceof FinishVoterMove
            && topology
                .voterMove()
                .filter(move -> !complete.contains(assignedDirectory(move.name())))
                .isPresent();
    boolean followsFault =
        command instanceof RebuildBroker || command instanceof ReturnVoter || givesUpCopy;

    long minVoters = followsFault ? 2 : votersWithDirectory();
    topology = topology.apply(command, ++index);
    assertThat(votersWithDirectory())
        .as("voters after %s, seed %d", command, seed)
        .isGreaterThanOrEqualTo(minVoters);
    for (BrokerName name : names.subList(3, names.size())) {
      BrokerAssignment authoritative = topology.authoritativeAssignment(name);
      assertThat(
              complete.contains(new Directory(name, authoritative))
                  && authoritative.sinceIndex() >= lastActive.getOrDefault(name, 0L))
          .as("%s has a complete and current directory after %s, seed %d", name, command, seed)
          .isTrue();
      if (health(name) == Health.IN_SYNC) {
        lastActive.put(name, topology.assignment(name).sinceIndex());
      }
    }
  }

  private Directory assignedDirectory(BrokerName name) {
    return new Directory(name, topology.assignment(name));
  }

  private Health health(BrokerName name) {
    Directory directory = assignedDirectory(name);
    if (!isReachable(directory.assignment().node())
        || topology.reassignmentOf(name).filter(Reassignment::isHandingOver).isPresent()) {
      return Health.UNAVAILABLE;
    }
    if (failed.contains(directory)) {
      return Health.FAILED;
    }
    if (!complete.contains(directory)) {
      return Health.UNAVAILABLE;
    }
    return topology.rebuildOf(name).isPresent() ? Health.LAGGING : Health.IN_SYNC;
  }

  private boolean arePeersInSync(BrokerName name) {
    return names.stream()
        .filter(other -> other.isInSameCell(name) && !other.equals(name))
        .allMatch(other -> health(other) == Health.IN_SYNC);
  }

  private boolean isReachable(int node) {
    return liveness.get(node) == Liveness.UP || liveness.get(node) == Liveness.STALE;
  }

  private boolean isLost(int node) {
    return liveness.get(node) == Liveness.LOST
        || (topology.lost().contains(node) && !isReachable(node));
  }

  private boolean canWrite(int node) {
    return liveness.get(node) == Liveness.UP && !fullNodes.contains(node);
  }

  private Placement placement() {
    Map<Integer, ObservedNode> nodes = new TreeMap<>();
    liveness.forEach((node, state) -> nodes.put(node, new ObservedNode(state, capacity(node))));
    Map<BrokerName, ObservedBroker> brokers = new LinkedHashMap<>();
    for (BrokerName name : names) {
      brokers.put(name, new ObservedBroker(health(name), name.isVoter() ? 0 : BROKER_BYTES));
    }
    return new Placement(
        new ObservedDeployment(topology, nodes, brokers), backoff.delayedMoves(nowNanos));
  }

  private NodeCapacity capacity(int node) {
    long usableBytes = fullNodes.contains(node) ? RESERVE_BYTES : DISK_BYTES / 4;
    return isReachable(node)
        ? new NodeCapacity("", DISK_BYTES, usableBytes, RESERVE_BYTES, 3, 3)
        : NodeCapacity.UNKNOWN;
  }
}
