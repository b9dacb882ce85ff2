package io.ottla.cluster.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.placement.LostCell.Member;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.MarkBootstrapped;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import io.ottla.cluster.node.placement.TopologyCommand.RecoverCell;
import io.ottla.replication.api.JournalEnd;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the plan for a lost cell, and its effect on the topology. Broker k starts on node k. */
class CellRecoveryTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final List<Integer> GROUPS = List.of(0, 1, 2, 3);
  private static final List<BrokerName> BROKERS = List.of(name(1), name(2), name(3));
  private static final int SPARE_NODE = 4;

  private static BrokerName name(int broker) {
    return new BrokerName(CLUSTER, broker);
  }

  @Test
  void recoversExactlyTheGroupsWithOneReplicaAndGivesUpNoUsableBroker() {
    int recoveries = 0;
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      List<Member> members = BROKERS.stream().map(name -> randomMember(name, random)).toList();
      List<Integer> lostGroups = GROUPS.stream().filter(g -> count(members, g) < 2).toList();

      Optional<LostCell> cell = plan(Topology.INITIAL, members);

      assertThat(cell.isPresent()).as("seed %d", seed).isEqualTo(!lostGroups.isEmpty());
      boolean isRecoverable =
          !lostGroups.isEmpty()
              && lostGroups.stream().allMatch(group -> count(members, group) == 1)
              && members.stream().noneMatch(Member::isStopped)
              && members.stream().anyMatch(member -> member.replicas().isEmpty());
      Optional<RecoverCell> command = cell.flatMap(LostCell::command);
      assertThat(command.isPresent()).as("seed %d", seed).isEqualTo(isRecoverable);
      if (command.isPresent()) {
        recoveries++;
        assertThat(command.get().groups()).as("seed %d", seed).isEqualTo(lostGroups);
        assertFencesOnlyBrokersWithoutReplicas(members, command.get(), seed);
      }
    }
    assertThat(recoveries).isGreaterThan(100);
  }

  private static void assertFencesOnlyBrokersWithoutReplicas(
      List<Member> members, RecoverCell command, int seed) {
    assertThat(Topology.INITIAL.validate(command, BROKERS)).as("seed %d", seed).isEmpty();
    Topology next = Topology.INITIAL.apply(command, 7);
    for (Member member : members) {
      boolean isLost = member.replicas().isEmpty();
      assertThat(next.assignment(member.name()).sinceIndex())
          .as("seed %d", seed)
          .isEqualTo(isLost ? 7 : 0);
      assertThat(next.isFencedByRecovery(member.name(), 0)).as("seed %d", seed).isEqualTo(isLost);
    }
    assertThat(BROKERS).as("seed %d", seed).filteredOn(next::isPendingBootstrap).hasSize(1);
    assertThat(next.validate(command, BROKERS)).as("duplicate, seed %d", seed).isPresent();
  }

  private static Member randomMember(BrokerName name, Random random) {
    return switch (random.nextInt(8)) {
      case 0, 1 -> new Member(name, false, false, Map.of());
      case 2 -> new Member(name, true, true, Map.of());
      case 3 -> new Member(name, true, false, Map.of());
      case 4, 5 -> running(name, GROUPS.stream().filter(_ -> random.nextBoolean()).toList());
      default -> running(name, GROUPS);
    };
  }

  private static Member running(BrokerName name, List<Integer> groups) {
    Map<Integer, JournalEnd> replicas = new HashMap<>();
    groups.forEach(
        group -> replicas.put(group, new JournalEnd(5, 100, Optional.empty(), Optional.empty())));
    return new Member(name, true, false, replicas);
  }

  private static long count(List<Member> members, int group) {
    return members.stream().filter(member -> member.replicas().containsKey(group)).count();
  }

  private static Optional<LostCell> plan(Topology topology, List<Member> members) {
    return LostCell.plan(topology, members, GROUPS, _ -> Optional.of(SPARE_NODE));
  }

  private static RecoverCell recoverFromBroker1(Topology topology, boolean isSecondReachable) {
    List<Member> members =
        List.of(
            running(name(1), GROUPS),
            new Member(name(2), isSecondReachable, false, Map.of()),
            new Member(name(3), false, false, Map.of()));
    return plan(topology, members).orElseThrow().command().orElseThrow();
  }

  @Test
  void emptyReplicaOfAnEarlierRecoveryIsNoSurvivor() {
    Map<Integer, JournalEnd> empty = new HashMap<>();
    GROUPS.forEach(
        group -> empty.put(group, new JournalEnd(10_005, -1, Optional.empty(), Optional.empty())));
    List<Member> members =
        IntStream.of(1, 2, 3)
            .mapToObj(id -> new Member(name(id), id == 2, false, id == 2 ? empty : Map.of()))
            .toList();

    LostCell cell = plan(Topology.INITIAL, members).orElseThrow();

    assertThat(cell.command()).isEmpty();
    assertThat(cell.obstacle().orElseThrow()).contains("restore a backup");
  }

  @Test
  void brokerIsEmptiedOnlyOnce() {
    Topology pending = Topology.INITIAL.apply(recoverFromBroker1(Topology.INITIAL, false), 7);
    assertThat(pending.assignment(name(2))).isEqualTo(new BrokerAssignment(SPARE_NODE, 7));
    assertThat(pending.isPendingBootstrap(name(2))).isTrue();

    Topology bootstrapped = pending.apply(new MarkBootstrapped(7, List.of(2)), 8);

    assertThat(bootstrapped.isPendingBootstrap(name(2))).isFalse();
    assertThat(pending.withReplacedNode(SPARE_NODE).isPendingBootstrap(name(2))).isFalse();
  }

  @Test
  void rebuildThatTheLossInterruptedCannotReviveTheFencedDirectory() {
    var rebuild =
        new RebuildBroker(name(2), SPARE_NODE, Topology.INITIAL.cellAssignments(name(2)), true);
    Topology rebuilding = Topology.INITIAL.apply(rebuild, 5);

    Topology next =
        rebuilding
            .apply(recoverFromBroker1(rebuilding, true), 7)
            .apply(new CancelReassignment(5), 8);

    assertThat(next.authoritativeAssignment(name(2)))
        .isEqualTo(new BrokerAssignment(SPARE_NODE, 7));
    assertThat(next.movesInProgress()).isEmpty();
  }
}
