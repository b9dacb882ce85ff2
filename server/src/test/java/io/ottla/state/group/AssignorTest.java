package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Effort;
import io.ottla.testkit.Seeds;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AssignorTest {
  private static final UUID TOPIC = new UUID(1, 1);

  @Test
  void aJoinMovesAsFewPartitionsAsBalanceNeeds() {
    Seeds.tryEach(
        seed -> {
          Random random = new Random(seed);
          int partitions = 1 + random.nextInt(40);
          int members = 1 + random.nextInt(12);
          SortedMap<TopicPartition, String> before = assign(partitions, members, Map.of());
          SortedMap<TopicPartition, String> after = assign(partitions, members + 1, before);

          long moved =
              before.entrySet().stream()
                  .filter(e -> !after.get(e.getKey()).equals(e.getValue()))
                  .count();
          assertThat(moved).isEqualTo(partitions / (members + 1));
          checkEven(after, partitions, members + 1);
          checkEven(assign(partitions, members, after), partitions, members);
        });
  }

  @Test
  void membersOfDifferentTopicsAreBalancedWhereTheyShareOne() {
    UUID other = new UUID(2, 2);
    SortedMap<UUID, Integer> partitions = new TreeMap<>(Map.of(TOPIC, 4, other, 4));
    Map<UUID, SortedSet<String>> subscribers = new HashMap<>();
    subscribers.put(TOPIC, new TreeSet<>(List.of("1", "2")));
    subscribers.put(other, new TreeSet<>(List.of("2")));

    var owners = Assignor.assign(partitions, subscribers, Map.of());

    assertThat(owners.values().stream().filter("1"::equals)).hasSize(4);
    assertThat(owners.values().stream().filter("2"::equals)).hasSize(4);
    assertThat(owners).hasSize(8);
  }

  @Test
  void manyMembersComeAndGo() {
    int members = Effort.of(300, 1_100);
    World world = new World().topic("liked", 100);
    for (int i = 0; i < members; i++) {
      world.granted(
          world.coordinator.join(
              new GroupRequest.Join("g", "m" + i, World.to("liked"), MemberClient.UNKNOWN),
              world,
              world.nowMs));
    }
    for (int i = 0; i < members - 100; i++) {
      world.granted(world.coordinator.leave(new GroupRequest.Leave("g", "m" + i), world));
    }
    for (int round = 0; round < 3; round++) {
      for (int i = members - 100; i < members; i++) {
        world.poll(World.polling("g", "m" + i), 0);
      }
    }

    Group group = world.table.group("g").orElseThrow();
    assertThat(group.members()).hasSize(100);
    assertThat(group.members().values()).allSatisfy(m -> assertThat(m.owned()).hasSize(1));
  }

  private static SortedMap<TopicPartition, String> assign(
      int partitions, int members, Map<TopicPartition, String> before) {
    SortedSet<String> ids = new TreeSet<>();
    for (int i = 0; i < members; i++) {
      ids.add("m" + i);
    }
    Map<TopicPartition, Assignor.Holder> holders = new HashMap<>();
    before.forEach((p, id) -> holders.put(p, new Assignor.Holder(id, false)));
    return Assignor.assign(new TreeMap<>(Map.of(TOPIC, partitions)), Map.of(TOPIC, ids), holders);
  }

  private static void checkEven(
      SortedMap<TopicPartition, String> owners, int partitions, int members) {
    assertThat(owners).hasSize(partitions);
    Map<String, Integer> loads = new HashMap<>();
    for (int i = 0; i < members; i++) {
      loads.put("m" + i, 0);
    }
    owners.values().forEach(id -> loads.merge(id, 1, Integer::sum));
    IntSummaryStatistics summary = loads.values().stream().mapToInt(n -> n).summaryStatistics();
    assertThat(summary.getMax() - summary.getMin()).isLessThanOrEqualTo(1);
  }
}
