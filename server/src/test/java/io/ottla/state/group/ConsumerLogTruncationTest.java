package io.ottla.state.group;

import static io.ottla.state.group.HttpGroupTestContext.manualCommit;
import static io.ottla.state.group.HttpGroupTestContext.pollRequest;
import static io.ottla.state.group.HttpGroupTestContext.withCursor;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Randomly truncates a partition, so that new events reuse the offsets of lost ones. The consumer
 * must receive every surviving event, whether it tracks its position with a cursor or on the
 * coordinator.
 */
class ConsumerLogTruncationTest {
  private static final String GROUP = "g";
  private static final String MEMBER = "1";

  private final HttpGroupTestContext context = new HttpGroupTestContext().withTopic("t", 1);
  private final TopicPartition partition = context.partition("t", 0);
  private final FakeLog log = new FakeLog();
  private final Set<Integer> received = new HashSet<>();
  private long deliveredCount;

  /**
   * An in-memory partition log. Each event has a unique id and the leader epoch in which it was
   * appended.
   */
  private static final class FakeLog implements LogBounds {
    private final List<Integer> events = new ArrayList<>();
    private final List<Integer> epochs = new ArrayList<>();
    private int leaderEpoch = 1;
    private int nextEventId;

    void append(int count) {
      for (int i = 0; i < count; i++) {
        events.add(nextEventId++);
        epochs.add(leaderEpoch);
      }
    }

    void truncateTail(int count) {
      events.subList(events.size() - count, events.size()).clear();
      epochs.subList(epochs.size() - count, epochs.size()).clear();
    }

    @Override
    public Optional<Bounds> of(TopicPartition partition) {
      return Optional.of(new Bounds(0, events.size()));
    }

    @Override
    public int epochBefore(TopicPartition partition, long offset) {
      return offset == 0 ? UNKNOWN_EPOCH : epochs.get((int) offset - 1);
    }

    @Override
    public OptionalLong endOffsetForEpoch(TopicPartition partition, int leaderEpoch) {
      return OptionalLong.of(epochs.stream().filter(epoch -> epoch <= leaderEpoch).count());
    }
  }

  @Test
  void consumerReceivesEverySurvivingEvent() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int run = 0; run < TestScale.of(300, 1_000); run++) {
      ConsumerLogTruncationTest scenario = new ConsumerLogTruncationTest();
      scenario.consume(random);
      assertThat(scenario.received)
          .as("seed %d, run %d", seed, run)
          .containsAll(scenario.log.events);
      assertThat(scenario.deliveredCount)
          .as("redelivered events, seed %d, run %d", seed, run)
          .isZero();
    }
  }

  private void consume(Random random) {
    boolean usesCursors = random.nextBoolean();
    Optional<Cursor> cursor = Optional.empty();
    for (int step = 0; step < 60; step++) {
      switch (random.nextInt(10)) {
        case 0, 1, 2 -> log.append(random.nextInt(5));
        case 3 -> changeLeader();
        case 4 -> {
          log.truncateTail(random.nextInt(1 + Math.min(6, log.events.size())));
          changeLeader();
        }
        case 5, 6 -> cursor.ifPresent(this::commit);
        default -> {
          Optional<Cursor> requestCursor = usesCursors ? cursor : Optional.empty();
          cursor = Optional.of(poll(requestCursor, random.nextInt(4)).cursor());
        }
      }
    }
    Delivered last = poll(usesCursors ? cursor : Optional.empty(), Integer.MAX_VALUE);
    commit(last.cursor());
    deliveredCount = 0;
    poll(usesCursors ? Optional.of(last.cursor()) : Optional.empty(), Integer.MAX_VALUE);
  }

  private void changeLeader() {
    log.leaderEpoch++;
    context.failOver();
  }

  private void commit(Cursor cursor) {
    var request = new GroupRequest.CommitCursor(GROUP, MEMBER, cursor);
    context.applyNow(context.coordinator.commit(request, context, log, context.nowMs));
  }

  /**
   * Polls as the broker does, validating the position against the log's leader epochs before the
   * first read.
   */
  private Delivered poll(Optional<Cursor> cursor, int maxEvents) {
    GroupRequest.Poll baseRequest = manualCommit(pollRequest(GROUP, MEMBER, "t"));
    GroupRequest.Poll pollRequest =
        cursor.map(resumeCursor -> withCursor(baseRequest, resumeCursor)).orElse(baseRequest);
    PollPlan plan =
        context.applyNow(context.coordinator.poll(pollRequest, context, log, context.nowMs));
    if (!plan.unresolvedStarts().isEmpty()) {
      var starts = Map.of(partition, 0L);
      plan =
          context.applyNow(
              context.coordinator.initializePositions(plan, starts, log, context.nowMs));
    }
    long plannedOffset = plan.positions().get(partition);
    long position =
        log.validatedOffset(partition, plannedOffset, plan.leaderEpochs().get(partition));
    long nextOffset = Math.min(position + maxEvents, log.events.size());
    received.addAll(log.events.subList((int) position, (int) nextOffset));
    deliveredCount += nextOffset - position;
    Map<TopicPartition, Long> newPositions =
        position == plannedOffset && nextOffset == position
            ? Map.of()
            : Map.of(partition, nextOffset);
    return context.applyNow(
        context.coordinator.completePoll(plan, newPositions, log, context.nowMs));
  }
}
