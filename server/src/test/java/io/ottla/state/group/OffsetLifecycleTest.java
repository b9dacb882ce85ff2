package io.ottla.state.group;

import static io.ottla.state.group.HttpGroupTestContext.pollRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.cursor.CursorInput;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.TopicPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests when the committed offsets of an HTTP group can be used, and when they expire. */
class OffsetLifecycleTest {
  private final HttpGroupTestContext context =
      new HttpGroupTestContext().withTopic("a", 2).withTopic("b", 1);

  @Test
  void memberStartsAtTransactionalOffsetOnceItIsStable() {
    TopicPartition partition = context.partition("a", 0);
    Set<TopicPartition> unstable = new HashSet<>(Set.of(partition));
    context.coordinator =
        new Coordinators(context.table, TestGroups.unlimitedMemory(), _ -> unstable).http();
    assertThat(context.poll(pollRequest("g", "m", "a"), 1).cursor().positions())
        .containsOnlyKeys(context.partition("a", 1));

    // The transaction ends while the decision to add another member is pending.
    context.propose(
        context.coordinator.poll(pollRequest("g", "n", "b"), context, context, context.nowMs));
    commit("a", 3);
    unstable.clear();

    assertThat(context.beginPoll(pollRequest("g", "m")).positions()).containsEntry(partition, 3L);
  }

  @Test
  void overlapWithPendingCommitIsReportedOnlyOnceThatIsApplied() {
    Cursor cursor =
        context
            .poll(HttpGroupTestContext.manualCommit(pollRequest("g", "m", "b")), 2)
            .cursor()
            .withInput(new CursorInput(Map.of(context.partition("b", 0), 2L), Set.of()));
    var request = new GroupRequest.CommitCursor("g", "m", cursor);
    var pending =
        context.propose(context.coordinator.commit(request, context, context, context.nowMs));

    Decision<Boolean> overlap = context.coordinator.overlapsCommitted(request, context);

    assertThat(overlap.outcome()).isEqualTo(new Decision.Granted<>(true));
    assertThat(overlap.sequence()).isPositive().isEqualTo(pending.sequence());
    var foreign = new GroupRequest.CommitCursor("g", "other", cursor);
    assertThat(context.coordinator.overlapsCommitted(foreign, context).outcome())
        .isEqualTo(new Decision.Granted<>(false));
  }

  @Test
  void offsetsOfALeftTopicStayWhileThereIsSpace() {
    context.beginPoll(pollRequest("g", "m", "b"));
    commit("b", 3);

    consumeForDays("a", 30);

    assertThat(context.committedOffset("g", context.partition("b", 0))).isEqualTo(3);
  }

  @Test
  void idleGroupKeepsItsOffsetsUntilSpaceIsShort() {
    TopicPartition partition = context.partition("b", 0);
    context.beginPoll(pollRequest("g", "m", "b"));
    commit("b", 3);

    idleForDays(30);
    assertThat(context.committedOffset("g", partition)).isEqualTo(3);

    context.underPressure = true;
    idleForDays(1);
    assertThat(context.table.groups()).isEmpty();
  }

  private void idleForDays(int days) {
    for (int day = 0; day < days; day++) {
      context.nowMs += Duration.ofDays(1).toMillis();
      context.applyNow(context.tick());
    }
  }

  @Test
  void underPressureOffsetsExpireSevenDaysAfterGroupHasLastLeftTheirTopic() {
    context.underPressure = true;
    TopicPartition partition = context.partition("b", 0);
    context.beginPoll(pollRequest("g", "m", "b"));
    commit("b", 3);

    consumeForDays("a", 6);
    consumeForDays("b", 9);
    consumeForDays("a", 6);
    assertThat(context.committedOffset("g", partition)).isEqualTo(3);

    context.failOver();
    consumeForDays("a", 3);
    assertThat(context.committedOffset("g", partition)).isEqualTo(-1);
    assertThat(context.table.group("g").orElseThrow().leftTopics()).isEmpty();
  }

  private void consumeForDays(String topic, int days) {
    for (int day = 0; day < days; day++) {
      context.nowMs += Duration.ofDays(1).toMillis();
      context.beginPoll(pollRequest("g", "m", topic));
      context.applyNow(context.tick());
    }
  }

  private void commit(String topic, long offset) {
    context.applyRecords(
        List.of(
            new GroupRecord.OffsetSet(
                "g",
                context.partition(topic, 0),
                CommittedOffset.of(topic, offset, -1, "", context.nowMs))));
  }
}
