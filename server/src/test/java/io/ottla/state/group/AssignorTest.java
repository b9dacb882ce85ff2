package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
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
  void joinMovesMinimumNumberOfPartitions() {
    Seeds.tryEach(
        1_000,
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
          assertBalanced(after, partitions, members + 1);
          assertBalanced(assign(partitions, members, after), partitions, members);
        });
  }

  @Test
  void balancesMembersWithOverlappingSubscriptions() {
    UUID otherTopic = new UUID(2, 2);
    SortedMap<UUID, Integer> partitions = new TreeMap<>(Map.of(TOPIC, 4, otherTopic, 4));
    Map<UUID, SortedSet<String>> subscribers = new HashMap<>();
    subscribers.put(TOPIC, new TreeSet<>(List.of("1", "2")));
    subscribers.put(otherTopic, new TreeSet<>(List.of("2")));

    var owners = Assignor.assign(partitions, subscribers, Map.of());

    assertThat(owners.values().stream().filter("1"::equals)).hasSize(4);
    assertThat(owners.values().stream().filter("2"::equals)).hasSize(4);
    assertThat(owners).hasSize(8);
  }

  @Test
  void convergesAfterManyMembersJoinAndLeave() {
    int members = TestScale.of(300, 1_100);
    HttpGroupTestContext context = new HttpGroupTestContext().withTopic("liked", 100);
    for (int i = 0; i < members; i++) {
      context.applyNow(
          context.coordinator.join(
              new GroupRequest.Join(
                  "g", "m" + i, HttpGroupTestContext.subscription("liked"), MemberClient.UNKNOWN),
              context,
              context.nowMs));
    }
    for (int i = 0; i < members - 100; i++) {
      context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "m" + i), context));
    }
    for (int round = 0; round < 3; round++) {
      for (int i = members - 100; i < members; i++) {
        context.poll(HttpGroupTestContext.pollRequest("g", "m" + i), 0);
      }
    }

    Group group = context.table.group("g").orElseThrow();
    assertThat(group.members()).hasSize(100);
    assertThat(group.members().values()).allSatisfy(m -> assertThat(m.owned()).hasSize(1));
  }

  private static SortedMap<TopicPartition, String> assign(
      int partitions, int members, Map<TopicPartition, String> previousOwners) {
    SortedSet<String> ids = new TreeSet<>();
    for (int i = 0; i < members; i++) {
      ids.add("m" + i);
    }
    Map<TopicPartition, Assignor.CurrentOwner> currentOwners = new HashMap<>();
    previousOwners.forEach((p, id) -> currentOwners.put(p, new Assignor.CurrentOwner(id, false)));
    return Assignor.assign(
        new TreeMap<>(Map.of(TOPIC, partitions)), Map.of(TOPIC, ids), currentOwners);
  }

  private static void assertBalanced(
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
