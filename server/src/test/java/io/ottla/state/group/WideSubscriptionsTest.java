package io.ottla.state.group;

import static io.ottla.state.group.KafkaGroupTestContext.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.ClassicRequest.Sync;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests large groups whose members all subscribe to the same 500 topics. */
@Tag("merge")
class WideSubscriptionsTest {
  private static final int MEMBERS = TestScale.of(100, 1_000);

  /** For 1,000 members, the limit on {@code consumer_groups} with the default memory. */
  private static final int LIMIT_BYTES = 600_000 + 1_700 * MEMBERS;

  private static final List<String> TOPICS =
      IntStream.range(0, 500)
          .mapToObj("cdc.production.inventory.public.table_%04d"::formatted)
          .toList();

  private final KafkaGroupTestContext context = new KafkaGroupTestContext();

  @BeforeEach
  void createTopicsAndLimitMemory() {
    context.setTopics(
        IntStream.range(0, TOPICS.size())
            .mapToObj(i -> new TopicLayout(new UUID(1, i), TOPICS.get(i), 2))
            .toArray(TopicLayout[]::new));
    StateLimits limits = StateLimits.UNLIMITED.with(StateKind.CONSUMER_GROUPS, LIMIT_BYTES);
    context.coordinators =
        new Coordinators(
            context.table,
            new GroupMemoryLimit(context.table.usage(), () -> limits),
            UnstableOffsets.NONE);
  }

  @Test
  void aClassicGroupAdmitsAllMembersAndKeepsTheirBytes() throws IOException {
    List<KafkaGroupReply<JoinResult>> replies = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      replies.add(
          context.applyNow(context.coordinators.classic().join(join(i), context, context.nowMs)));
      assertThat(replies.getLast()).as("member %d", i).isInstanceOf(Waiting.class);
    }
    context.nowMs += 1_000;
    var ticket = ((Waiting<JoinResult>) replies.getFirst()).ticket();
    KafkaGroupReply<JoinResult> joined =
        context.applyNow(context.coordinators.classic().pollJoin(ticket, context, context.nowMs));
    Sync sync = assignOnePartitionEach(((Ready<JoinResult>) joined).value());
    assertThat(context.applyNow(context.coordinators.classic().sync(sync, context, context.nowMs)))
        .isInstanceOf(Ready.class);

    assertThat(context.appliedBytes).isLessThan(LIMIT_BYTES);
    restoreFromCheckpoint();
    ClassicDescription group =
        context.applyNow(context.coordinators.classic().describe(GROUP, context.nowMs));
    assertThat(group.phase()).isEqualTo(ClassicDescription.Phase.STABLE);
    assertThat(group.members())
        .hasSize(MEMBERS)
        .allSatisfy(member ->
            assertThat(ByteBuffer.wrap(member.metadata().toBytes()))
                .isEqualTo(subscription(Integer.parseInt(member.memberId()))));
  }

  @Test
  void aConsumerGroupAdmitsAllMembers() throws IOException {
    for (int i = 0; i < MEMBERS; i++) {
      var request =
          new ConsumerRequest(
              GROUP,
              "member-" + i,
              ConsumerRequest.JOIN_EPOCH,
              new ConsumerMetadata("client", "host", Optional.empty(), 10_000, false),
              Optional.of(TOPICS),
              Optional.empty(),
              ConsumerRequest.ResolvedPattern.NONE,
              Optional.of(Set.of()));
      assertThat(
              context.applyNow(
                  context.coordinators.consumer().heartbeat(request, context, context.nowMs)))
          .as("member %d", i)
          .isInstanceOf(Ready.class);
    }

    restoreFromCheckpoint();
    assertThat(context.table.group(GROUP).orElseThrow().members().values())
        .hasSize(MEMBERS)
        .allMatch(member -> member.subscription().topics().equals(TOPICS));
  }

  @Test
  void aMemberWhoseProtocolsHaveDifferentTopicsKeepsItsBytes() {
    ByteBuffer narrow = ConsumerProtocol.serializeSubscription(new Subscription(List.of("t")));
    List<Protocol> protocols =
        List.of(
            new Protocol("range", subscription(0), TOPICS),
            new Protocol("other", narrow, List.of("t")));
    Join base = join(0);
    var join =
        new Join(
            GROUP, base.member(), "0", false, base.client(), "consumer", protocols, Long.MAX_VALUE);

    assertThat(join.protocols())
        .map(protocol -> protocol.metadata().rest())
        .containsExactly(subscription(0), narrow);
  }

  private void restoreFromCheckpoint() throws IOException {
    byte[] checkpoint = context.table.capture().toBytes();
    long usedBytes = context.table.usage().used();
    assertThat((long) checkpoint.length).isLessThan(usedBytes);
    context.table = new GroupTable();
    context.table.load(checkpoint);
    assertThat(context.table.usage().used()).isEqualTo(usedBytes);
    context.failOver();
  }

  /** Returns a subscription whose user data and owned partition differ between members. */
  private static ByteBuffer subscription(int member) {
    var owned = new TopicPartition(TOPICS.get(member / 2), member % 2);
    ByteBuffer userData = ByteBuffer.allocate(Integer.BYTES).putInt(0, member);
    return ConsumerProtocol.serializeSubscription(
        new Subscription(TOPICS, userData, List.of(owned)));
  }

  private static Join join(int member) {
    ByteBuffer subscription = subscription(member);
    return new Join(
        GROUP,
        new RequestingMember("", Optional.empty()),
        Integer.toString(member),
        false,
        new JoiningClient("client", "/127.0.0.1", 6_000, 10_000),
        "consumer",
        List.of(
            new Protocol("range", subscription, TOPICS),
            new Protocol("cooperative-sticky", subscription, TOPICS)),
        Long.MAX_VALUE);
  }

  private static Sync assignOnePartitionEach(JoinResult leader) {
    Map<String, Assignment> assignments = new HashMap<>();
    for (int i = 0; i < MEMBERS; i++) {
      var partition = new NamedTopicPartition(TOPICS.get(i / 2), i % 2);
      assignments.put(
          Integer.toString(i), new Assignment(ByteBuffer.allocate(62), List.of(partition)));
    }
    return new Sync(
        GROUP,
        KafkaGroupTestContext.dynamicMember(leader.memberId()),
        leader.generation(),
        Optional.empty(),
        Optional.empty(),
        assignments);
  }
}
