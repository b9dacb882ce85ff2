package io.ottla.state.group;

import static io.ottla.state.group.KafkaGroupTestContext.GROUP;
import static io.ottla.state.group.KafkaGroupTestContext.OTHER_TOPIC;
import static io.ottla.state.group.KafkaGroupTestContext.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.ConsumerRequest.ResolvedPattern;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests which Kafka members are removed when a new topic takes the name of a deleted one. */
class ReplacedTopicTest {
  private static final TopicLayout REPLACEMENT = new TopicLayout(new UUID(2, 2), "t", 1);
  private static final TopicPartition NEW_PARTITION = new TopicPartition(REPLACEMENT.id(), 0);
  private static final Object REMOVED = KafkaGroupReply.rejected(KafkaGroupError.UNKNOWN_MEMBER);

  private final KafkaGroupTestContext context = new KafkaGroupTestContext();

  @Test
  void classicMemberOutlivesADeletionButCannotCommitToTheReplacement() {
    Optional<String> instanceId = Optional.of("a");
    JoinResult joined = joinClassicGroup(instanceId);
    var member = new RequestingMember(joined.memberId(), instanceId);
    context.setTopics(OTHER_TOPIC);
    assertThat(commit(member, joined.generation(), new TopicPartition(OTHER_TOPIC.id(), 0)))
        .isInstanceOf(Ready.class);

    context.setTopics(REPLACEMENT);

    assertThat(commit(member, joined.generation(), NEW_PARTITION)).isEqualTo(REMOVED);
    assertThat(context.table.group(GROUP).orElseThrow().members()).isEmpty();
    assertStartOfReplacementIsCommitted();
  }

  @Test
  void memberThatHasNotReleasedTheDeletedPartitionsIsRemovedEvenByANewCoordinator() {
    ConsumerHeartbeatResult joined = granted(heartbeat(ConsumerRequest.JOIN_EPOCH, Set.of()));
    Set<TopicPartition> owned = joined.assigned().orElseThrow();
    assertThat(owned).hasSize(TOPIC.partitions());
    context.setTopics();
    int epoch = granted(heartbeat(joined.epoch(), owned)).epoch();
    context.failOver();

    context.setTopics(REPLACEMENT);

    assertThat(commit(KafkaGroupTestContext.dynamicMember("m"), epoch, NEW_PARTITION))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.STALE_EPOCH));
    assertThat(heartbeat(epoch, owned)).isEqualTo(REMOVED);
    assertStartOfReplacementIsCommitted();
    assertThat(granted(heartbeat(ConsumerRequest.JOIN_EPOCH, Set.of())).assigned())
        .contains(Set.of(NEW_PARTITION));
  }

  @Test
  void memberThatHasReleasedTheDeletedPartitionsStays() {
    ConsumerHeartbeatResult joined = granted(heartbeat(ConsumerRequest.JOIN_EPOCH, Set.of()));
    context.setTopics();
    int epoch = granted(heartbeat(joined.epoch(), joined.assigned().orElseThrow())).epoch();
    epoch = granted(heartbeat(epoch, Set.of())).epoch();

    context.setTopics(REPLACEMENT);

    assertThat(granted(heartbeat(epoch, Set.of())).assigned()).contains(Set.of(NEW_PARTITION));
  }

  private void assertStartOfReplacementIsCommitted() {
    assertThat(context.table.group(GROUP).orElseThrow().offset(NEW_PARTITION))
        .hasValueSatisfying(commit -> assertThat(commit.followsLogStart()).isTrue());
  }

  private JoinResult joinClassicGroup(Optional<String> instanceId) {
    ClassicCoordinator classic = context.coordinators.classic();
    var join = context.joinRequest("", instanceId, "range");
    var waiting =
        (Waiting<JoinResult>) context.applyNow(classic.join(join, context, context.nowMs));
    context.nowMs += 500;
    JoinResult joined =
        granted(context.applyNow(classic.pollJoin(waiting.ticket(), context, context.nowMs)));
    var sync = KafkaGroupTestContext.syncRequest(joined, instanceId);
    granted(context.applyNow(classic.sync(sync, context, context.nowMs)));
    return joined;
  }

  private KafkaGroupReply<ConsumerHeartbeatResult> heartbeat(int epoch, Set<TopicPartition> owned) {
    var request =
        new ConsumerRequest(
            GROUP,
            "m",
            epoch,
            new ConsumerMetadata("m", "h", Optional.empty(), 600_000, false),
            epoch == ConsumerRequest.JOIN_EPOCH ? Optional.of(List.of("t")) : Optional.empty(),
            Optional.empty(),
            ResolvedPattern.NONE,
            Optional.of(owned));
    return context.applyNow(
        context.coordinators.consumer().heartbeat(request, context, ++context.nowMs));
  }

  private KafkaGroupReply<?> commit(RequestingMember member, int epoch, TopicPartition partition) {
    var offsets = new TreeMap<>(Map.of(partition, CommittedOffset.of("t", 7, -1, "", 1)));
    var commit = new ClassicRequest.Commit(GROUP, member, epoch, offsets);
    return context.applyNow(context.coordinators.commit(commit, context, context.nowMs));
  }

  private static <T> T granted(KafkaGroupReply<T> reply) {
    assertThat(reply).isInstanceOf(Ready.class);
    return ((Ready<T>) reply).value();
  }
}
