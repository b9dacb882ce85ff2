package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that every string that a Kafka client chooses counts towards the limit on groups. */
class KafkaGroupLimitsTest {
  private static final int LIMIT_BYTES = 20_000;
  private static final String OVERSIZED = "x".repeat(LIMIT_BYTES);
  private static final Object FULL = KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL);

  private final KafkaGroupTestContext context = new KafkaGroupTestContext();

  @BeforeEach
  void limitMemory() {
    StateLimits limits = StateLimits.UNLIMITED.with(StateKind.CONSUMER_GROUPS, LIMIT_BYTES);
    context.coordinators =
        new Coordinators(
            context.table,
            new GroupMemoryLimit(context.table.usage(), () -> limits),
            UnstableOffsets.NONE);
  }

  @Test
  void namesOfMissingTopicsCount() {
    assertThat(joinConsumerGroup("a", names(100, 240))).isEqualTo(FULL);
  }

  @Test
  void aTopicNameCountsOncePerGroup() {
    for (int i = 0; i < 5; i++) {
      assertThat(joinConsumerGroup("m" + i, names(20, 240)))
          .isInstanceOf(KafkaGroupReply.Ready.class);
    }
  }

  @Test
  void memberIdsCount() {
    assertThat(joinConsumerGroup(OVERSIZED, List.of("t"))).isEqualTo(FULL);
  }

  @Test
  void aClassicJoinIsCheckedForItsDecodedTopics() {
    assertThat(joinClassicGroup("a", "consumer", names(1000, 0))).isEqualTo(FULL);
    assertThat(joinClassicGroup("a", "consumer", names(10, 0)))
        .isInstanceOf(KafkaGroupReply.Waiting.class);
  }

  @Test
  void aClassicJoinIsCheckedForItsInstanceIdAndProtocolType() {
    assertThat(joinClassicGroup(OVERSIZED, "consumer", List.of())).isEqualTo(FULL);
    assertThat(joinClassicGroup("a", OVERSIZED, List.of())).isEqualTo(FULL);
  }

  @Test
  void theSubscriptionsOfAClassicGroupMustFitInTheResponseToItsLeader() {
    assertThat(joinClassicGroup("a", 600, 1_000)).isInstanceOf(KafkaGroupReply.Waiting.class);

    assertThat(joinClassicGroup("b", 401, 1_000))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.SUBSCRIPTIONS_TOO_LARGE));
    assertThat(joinClassicGroup("a", 1_000, 1_000)).isInstanceOf(KafkaGroupReply.Waiting.class);
  }

  @Test
  void aSharedListOfTopicsCountsForEachMemberOfAConsumerGroup() {
    context.failOver(); // without a limit on the state
    List<String> topics = names(5_000, 240);
    long memberBytes = topics.stream().mapToLong(name -> name.length() + 3).sum();
    long fitting = MemoryBudget.ofThisProcess().groupSubscriptionBytes() / memberBytes;
    for (int i = 0; i < fitting; i++) {
      assertThat(joinConsumerGroup("m" + i, topics)).isInstanceOf(KafkaGroupReply.Ready.class);
    }

    assertThat(joinConsumerGroup("next", topics))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.SUBSCRIPTIONS_TOO_LARGE));
    assertThat(joinConsumerGroup("m0", topics)).isInstanceOf(KafkaGroupReply.Ready.class);
  }

  @Test
  void aClassicMemberMustFitInOneRecord() {
    assertThat(joinClassicGroup("a", 1 << 20, Long.MAX_VALUE))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.MEMBER_TOO_LARGE));
  }

  private static List<String> names(int count, int prefixLength) {
    return IntStream.range(0, count).mapToObj(i -> "x".repeat(prefixLength) + i).toList();
  }

  private KafkaGroupReply<?> joinConsumerGroup(String memberId, List<String> topics) {
    var request =
        new ConsumerRequest(
            KafkaGroupTestContext.GROUP,
            memberId,
            ConsumerRequest.JOIN_EPOCH,
            new ConsumerMetadata("client", "host", Optional.empty(), 10_000, false),
            Optional.of(topics),
            Optional.empty(),
            ConsumerRequest.ResolvedPattern.NONE,
            Optional.of(Set.of()));
    return context.applyNow(
        context.coordinators.consumer().heartbeat(request, context, context.nowMs));
  }

  private KafkaGroupReply<?> joinClassicGroup(
      String instanceId, String protocolType, List<String> topics) {
    var protocol = new Protocol("range", ByteBuffer.allocate(5 * topics.size()), topics);
    return joinClassicGroup(instanceId, protocolType, protocol, Long.MAX_VALUE);
  }

  private KafkaGroupReply<?> joinClassicGroup(String instanceId, int sizeBytes, long maxBytes) {
    var protocol = new Protocol("range", ByteBuffer.allocate(sizeBytes), List.of());
    return joinClassicGroup(instanceId, "consumer", protocol, maxBytes);
  }

  private KafkaGroupReply<?> joinClassicGroup(
      String instanceId, String protocolType, Protocol protocol, long maxBytes) {
    Join base = context.joinRequest("", Optional.of(instanceId));
    var request =
        new Join(
            base.group(),
            base.member(),
            base.newMemberId(),
            false,
            base.client(),
            protocolType,
            List.of(protocol),
            maxBytes);
    return context.applyNow(context.coordinators.classic().join(request, context, context.nowMs));
  }
}
