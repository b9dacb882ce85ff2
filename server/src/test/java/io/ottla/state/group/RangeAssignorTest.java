package io.ottla.state.group;

import static io.ottla.state.group.KafkaGroupTestContext.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.ConsumerDescription.Phase;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.common.PartitionInfo;
import org.junit.jupiter.api.Test;

/** Tests the {@code range} assignor through the coordinator, with Kafka's assignor as the judge. */
class RangeAssignorTest {
  private static final Optional<ServerAssignor> RANGE = Optional.of(ServerAssignor.RANGE);
  private static final Optional<ServerAssignor> UNIFORM = Optional.of(ServerAssignor.UNIFORM);

  private KafkaGroupTestContext context = new KafkaGroupTestContext();
  private final Map<String, Set<TopicPartition>> received = new TreeMap<>();

  @Test
  void membersThatJoinAndLeaveEndUpWithKafkasAssignment() {
    Seeds.tryEach(
        30,
        seed -> {
          var random = new Random(seed);
          context = new KafkaGroupTestContext();
          received.clear();
          List<TopicLayout> topics =
              IntStream.range(0, 3)
                  .mapToObj(i -> new TopicLayout(new UUID(1, i), "t" + i, 1 + random.nextInt(7)))
                  .toList();
          context.setTopics(topics.toArray(TopicLayout[]::new));
          Map<String, Subscription> subscriptions = new HashMap<>();
          for (int step = 0; step < 8; step++) {
            String id = "m" + random.nextInt(6);
            if (subscriptions.remove(id) != null) {
              send(
                  id,
                  ConsumerRequest.LEAVE_EPOCH,
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty());
              received.remove(id);
            } else {
              var subscription =
                  new Subscription(
                      topics.stream()
                          .map(TopicLayout::name)
                          .filter(_ -> random.nextInt(4) > 0)
                          .toList());
              Optional<String> instanceId = Optional.of(random.nextInt(9) + id);
              subscription.setGroupInstanceId(instanceId.filter(_ -> random.nextBoolean()));
              subscriptions.put(id, subscription);
              send(
                  id, 0, subscription.groupInstanceId(), Optional.of(subscription.topics()), RANGE);
            }
            reconcile();

            assertThat(assignment()).isEqualTo(kafkasAssignment(topics, subscriptions));
          }
        });
  }

  @Test
  void theMajorityOfTheMembersThatChooseDecides() {
    assertThat(assignorAfterJoin("a", Optional.empty())).isEqualTo(ServerAssignor.UNIFORM);
    assertThat(assignorAfterJoin("b", RANGE)).isEqualTo(ServerAssignor.RANGE);
    assertThat(assignorAfterJoin("c", UNIFORM)).isEqualTo(ServerAssignor.RANGE);
    assertThat(assignorAfterJoin("d", UNIFORM)).isEqualTo(ServerAssignor.UNIFORM);

    send("c", 1, Optional.empty(), Optional.empty(), RANGE);
    context.failOver();
    reconcile();

    assertThat(ServerAssignor.of(group())).isEqualTo(ServerAssignor.RANGE);
    assertThat(assignment().values())
        .containsExactly(List.of("t-0"), List.of("t-1"), List.of("t-2"), List.of("t-3"));
  }

  private ServerAssignor assignorAfterJoin(String id, Optional<ServerAssignor> choice) {
    send(id, ConsumerRequest.JOIN_EPOCH, Optional.empty(), Optional.of(List.of("t")), choice);
    return ServerAssignor.of(group());
  }

  private void send(
      String id,
      int epoch,
      Optional<String> instanceId,
      Optional<List<String>> topics,
      Optional<ServerAssignor> assignor) {
    var request =
        new ConsumerRequest(
            GROUP,
            id,
            epoch,
            new ConsumerMetadata(id, "h", instanceId, 10_000, false).withAssignor(assignor),
            topics,
            Optional.empty(),
            ConsumerRequest.ResolvedPattern.NONE,
            Optional.of(received.getOrDefault(id, Set.of())));
    KafkaGroupReply<ConsumerHeartbeatResult> reply =
        context.applyNow(
            context.coordinators.consumer().heartbeat(request, context, context.nowMs));
    ((Ready<ConsumerHeartbeatResult>) reply)
        .value()
        .assigned()
        .ifPresent(partitions -> received.put(id, partitions));
  }

  /** A partition moves in three heartbeats: revocation, release and assignment. */
  private void reconcile() {
    for (int round = 0; round < 3; round++) {
      for (String id : List.copyOf(received.keySet())) {
        send(id, group().generation(), Optional.empty(), Optional.empty(), Optional.empty());
      }
    }
    var described = context.coordinators.consumer().describe(List.of(GROUP), context);
    assertThat(context.applyNow(described).get(GROUP).phase())
        .isEqualTo(received.isEmpty() ? Phase.EMPTY : Phase.STABLE);
  }

  private Group group() {
    return context.table.group(GROUP).orElseThrow();
  }

  private Map<String, List<String>> assignment() {
    Map<String, List<String>> names = new TreeMap<>();
    received.forEach(
        (id, partitions) -> names.put(id, partitions.stream().map(this::nameOf).sorted().toList()));
    return names;
  }

  private String nameOf(TopicPartition partition) {
    return context.findById(partition.topicId()).orElseThrow().name() + "-" + partition.partition();
  }

  private static Map<String, List<String>> kafkasAssignment(
      List<TopicLayout> topics, Map<String, Subscription> subscriptions) {
    Map<String, List<PartitionInfo>> partitions = new HashMap<>();
    for (TopicLayout topic : topics) {
      partitions.put(
          topic.name(),
          IntStream.range(0, topic.partitions())
              .mapToObj(i -> new PartitionInfo(topic.name(), i, null, null, null))
              .toList());
    }
    Map<String, List<String>> names = new TreeMap<>();
    new org.apache.kafka.clients.consumer.RangeAssignor()
        .assignPartitions(partitions, subscriptions)
        .forEach(
            (id, owned) -> names.put(id, owned.stream().map(Object::toString).sorted().toList()));
    return names;
  }
}
