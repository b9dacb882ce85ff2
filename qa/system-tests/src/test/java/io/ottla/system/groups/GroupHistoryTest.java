package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.system.History;
import io.ottla.system.groups.GroupHistory.Assignment;
import io.ottla.system.groups.GroupHistory.Commit;
import io.ottla.system.groups.GroupHistory.CommitType;
import io.ottla.system.groups.GroupHistory.DeliveredEvent;
import io.ottla.system.groups.GroupHistory.Outcome;
import io.ottla.system.groups.GroupHistory.Span;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Verifies that {@link GroupHistory} accepts valid histories and detects each kind of violation.
 */
class GroupHistoryTest {
  private static final long SESSION_TIMEOUT = 1_000;
  private static final int NO_CURSOR = GroupHistory.NO_CURSOR;
  private static final long CONSUMER_1 = 1;
  private static final long CONSUMER_2 = 2;

  private final GroupHistory history = new GroupHistory(SESSION_TIMEOUT);
  private final History produced = new History();

  /** Logical clock. Each operation takes two ticks, so consecutive operations do not overlap. */
  private long now;

  GroupHistoryTest() {
    LongStream.range(0, 10).forEach(offset -> produced.recordAcked(value(0, offset), 0, offset));
    LongStream.range(0, 10).forEach(offset -> produced.recordAcked(value(1, offset), 1, offset));
    produced.recordRejected("refused");
  }

  @Test
  void acceptsCooperativeRebalance() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0, 1), events(0, 0, 3), events(1, 0, 2));
    commit(CONSUMER_1, CommitType.POSITION, firstPoll, Map.of(), Map.of(0, 3L, 1, 2L));
    int revokingPoll = poll(CONSUMER_1, NO_CURSOR, revoking(2, 0, 1), events(0, 3, 5));
    commit(CONSUMER_1, CommitType.CURSOR, revokingPoll, Map.of(), Map.of(0, 5L, 1, 2L));
    poll(CONSUMER_1, NO_CURSOR, owned(3, 0), events(0, 5, 6));
    poll(CONSUMER_2, NO_CURSOR, owned(3, 1), events(1, 2, 10));
    int lastPoll = poll(CONSUMER_1, NO_CURSOR, owned(3, 0), events(0, 6, 10));
    commit(CONSUMER_1, CommitType.CURSOR, lastPoll, Map.of(), Map.of(0, 10L));
    observeCommittedOffsets(Map.of(0, 10L, 1, 10L));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void acceptsRedeliveryOfUncommittedEvents() {
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 0, 4));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void acceptsRedeliveryWhenCursorIsReused() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    int secondPoll = poll(CONSUMER_1, firstPoll, owned(1, 0), events(0, 3, 5));
    commit(CONSUMER_1, CommitType.CURSOR, secondPoll, Map.of(), Map.of(0, 5L));
    poll(CONSUMER_1, firstPoll, owned(1, 0), events(0, 3, 6));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void acceptsRewindToCommittedOffsetAfterCoordinatorChange() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 3L));
    int secondPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 3, 5));
    history.recordFailover(nextSpan());
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 3, 4));
    poll(CONSUMER_1, secondPoll, owned(1, 0), events(0, 5, 6));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void acceptsExplicitCommitOfLowerOffset() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    commit(CONSUMER_1, CommitType.OFFSETS, NO_CURSOR, Map.of(0, 2L), Map.of(0, 2L));
    observeCommittedOffsets(Map.of(0, 2L));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 2, 5));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void acceptsInDoubtCommitLoweringOffsetBeforeRestartCompletes() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    commitWithLostResponse(CONSUMER_1, Map.of(0, 2L));
    history.recordFailover(nextSpan());
    observeCommittedOffsets(Map.of(0, 2L));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void acceptsAnyPositionAfterSeek() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    history.recordSeek(CONSUMER_1, nextSpan());
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 1, 3));

    assertThat(history.findViolations(produced)).isEmpty();
  }

  @Test
  void detectsTwoOwnersInOneGeneration() {
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0, 1));
    poll(CONSUMER_2, NO_CURSOR, owned(1, 1));

    assertThat(singleViolation())
        .isEqualTo("overlap: partition 1 in generation 1 belongs to 1 and to 2");
  }

  @Test
  void detectsNewOwnerBeforeRevocationCompletes() {
    poll(CONSUMER_1, NO_CURSOR, revoking(2, 0, 1));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 1));

    assertThat(singleViolation()).startsWith("overlap: partition 1 in generation 2");
  }

  @Test
  void detectsGenerationRegression() {
    poll(CONSUMER_1, NO_CURSOR, owned(2, 0));
    poll(CONSUMER_2, NO_CURSOR, owned(1, 1));

    assertThat(singleViolation())
        .startsWith("generation regression: consumer 2 received generation 1 at ")
        .contains(" after consumer 1 received generation 2");
  }

  @Test
  void detectsCursorCommitByFormerOwner() {
    int stalePoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 0, 2));
    commit(CONSUMER_1, CommitType.CURSOR, stalePoll, Map.of(), Map.of(0, 3L));

    assertThat(singleViolation())
        .startsWith("zombie commit: 1 committed partition 0 by CURSOR, which 2");
  }

  @Test
  void detectsStreamCursorCommitByFormerOwner() {
    int stalePoll =
        history.recordResponse(
            CONSUMER_1, nextSpan(), NO_CURSOR, Optional.empty(), List.of(event(0, 0, "0-0")));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 0, 2));
    commit(CONSUMER_1, CommitType.CURSOR, stalePoll, Map.of(), Map.of(0, 1L));

    assertThat(singleViolation())
        .startsWith("zombie commit: 1 committed partition 0 by CURSOR, which 2");
  }

  @Test
  void detectsPositionCommitByFormerOwner() {
    int stalePoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 0, 2));
    commit(CONSUMER_1, CommitType.POSITION, stalePoll, Map.of(), Map.of());

    assertThat(singleViolation())
        .startsWith("zombie commit: 1 committed partition 0 by POSITION, which 2");
  }

  @Test
  void detectsOffsetCommitForPartitionOfAnotherMember() {
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 0, 2));
    commit(CONSUMER_1, CommitType.OFFSETS, NO_CURSOR, Map.of(0, 3L), Map.of(0, 3L));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 2, 3));

    assertThat(singleViolation())
        .startsWith("zombie commit: 1 committed partition 0 by OFFSETS, which 2");
  }

  @Test
  void detectsCommittedOffsetRegression() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    observeCommittedOffsets(Map.of(0, 4L));

    assertThat(singleViolation())
        .isEqualTo("commit regression: partition 0 shows 4 after 5 was committed");
  }

  @Test
  void detectsLostCommit() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commit(CONSUMER_1, CommitType.OFFSETS, NO_CURSOR, Map.of(0, 1L), Map.of(0, 1L));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    observeCommittedOffsets(Map.of(0, 1L));

    assertThat(singleViolation()).startsWith("commit regression: partition 0 shows 1 after 5");
  }

  @Test
  void detectsLostCommitDespiteInDoubtCommitBeforeRestart() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commitWithLostResponse(CONSUMER_1, Map.of(0, 2L));
    history.recordFailover(nextSpan());
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    observeCommittedOffsets(Map.of(0, 2L));

    assertThat(singleViolation()).startsWith("commit regression: partition 0 shows 2 after 5");
  }

  @Test
  void detectsSkippedOffsetWithinResponse() {
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 2), events(0, 3, 5));

    assertThat(singleViolation())
        .startsWith("poll skip: 1 received DeliveredEvent[partition=0, offset=3");
  }

  @Test
  void detectsSkippedOffsetBetweenResponses() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 2));
    poll(CONSUMER_1, firstPoll, owned(2, 0, 1), events(0, 3, 5));

    assertThat(singleViolation())
        .startsWith("poll skip: 1 received DeliveredEvent[partition=0, offset=3");
  }

  @Test
  void detectsRewindBetweenResponses() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    int emptyPoll = poll(CONSUMER_1, firstPoll, owned(1, 0));
    poll(CONSUMER_1, emptyPoll, owned(1, 0), events(0, 2, 4));

    assertThat(singleViolation())
        .startsWith("poll rewind: 1 received DeliveredEvent[partition=0, offset=2");
  }

  @Test
  void detectsIgnoredCursorEvenAfterRestart() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    history.recordIncompletePoll(CONSUMER_1, nextSpan());
    history.recordFailover(nextSpan());
    poll(CONSUMER_1, firstPoll, owned(1, 0), events(0, 4, 5));

    assertThat(singleViolation())
        .startsWith("poll skip: 1 received DeliveredEvent[partition=0, offset=4");
  }

  @Test
  void detectsRedeliveryOfEventCommittedByAnotherMember() {
    int firstPoll = poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 5));
    commit(CONSUMER_1, CommitType.CURSOR, firstPoll, Map.of(), Map.of(0, 5L));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 4, 6));

    assertThat(singleViolation())
        .startsWith("delivered twice: 2 received DeliveredEvent[partition=0, offset=4");
  }

  @Test
  void detectsUndeliveredEvent() {
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), events(0, 0, 3));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), events(0, 4, 10));
    observeCommittedOffsets(Map.of(0, 10L));

    assertThat(singleViolation()).startsWith("missed: 0-3 at Position[partition=0, offset=3]");
  }

  @Test
  void detectsPhantomRejectedAndMisplacedEvents() {
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), List.of(event(0, 0, "nobody's")));
    poll(CONSUMER_2, NO_CURSOR, owned(1, 1), List.of(event(1, 0, "refused"), event(1, 1, "1-2")));
    poll(CONSUMER_1, NO_CURSOR, owned(1, 0), List.of(event(0, 1, "0-1")));
    poll(CONSUMER_2, NO_CURSOR, owned(2, 0), List.of(event(0, 0, "0-0")));

    assertThat(history.findViolations(produced))
        .satisfiesExactlyInAnyOrder(
            violation -> assertThat(violation).startsWith("phantom: nobody's"),
            violation -> assertThat(violation).startsWith("aborted read: refused"),
            violation -> assertThat(violation).startsWith("inconsistent offset: 1-2 acked at"),
            violation ->
                assertThat(violation)
                    .startsWith("inconsistent offset: Position[partition=0, offset=0]"));
  }

  private Span nextSpan() {
    now += 2;
    return new Span(now - 1, now);
  }

  private int poll(long consumer, int baseResponse, Assignment owned) {
    return poll(consumer, baseResponse, owned, List.of());
  }

  private int poll(
      long consumer,
      int baseResponse,
      Assignment owned,
      List<DeliveredEvent> events,
      List<DeliveredEvent> moreEvents) {
    return poll(
        consumer,
        baseResponse,
        owned,
        Stream.of(events, moreEvents).flatMap(List::stream).toList());
  }

  private int poll(long consumer, int baseResponse, Assignment owned, List<DeliveredEvent> events) {
    return history.recordResponse(consumer, nextSpan(), baseResponse, Optional.of(owned), events);
  }

  private void commit(
      long consumer,
      CommitType commitType,
      int baseResponse,
      Map<Integer, Long> requested,
      Map<Integer, Long> committed) {
    history.recordCommit(
        new Commit(consumer, nextSpan(), commitType, baseResponse, requested, Outcome.ACKED),
        committed);
  }

  private void commitWithLostResponse(long consumer, Map<Integer, Long> requested) {
    history.recordCommit(
        new Commit(consumer, nextSpan(), CommitType.OFFSETS, NO_CURSOR, requested, Outcome.UNKNOWN),
        Map.of());
  }

  private void observeCommittedOffsets(Map<Integer, Long> committed) {
    history.recordOffsetFetch(nextSpan(), committed);
  }

  private String singleViolation() {
    var violations = history.findViolations(produced);
    assertThat(violations).hasSize(1);
    return violations.getFirst();
  }

  private static Assignment owned(int generation, Integer... partitions) {
    return new Assignment(generation, Set.of(partitions), Set.of());
  }

  private static Assignment revoking(int generation, int assigned, int revoking) {
    return new Assignment(generation, Set.of(assigned), Set.of(revoking));
  }

  private static List<DeliveredEvent> events(int partition, long from, long to) {
    return LongStream.range(from, to)
        .mapToObj(offset -> event(partition, offset, value(partition, offset)))
        .toList();
  }

  private static DeliveredEvent event(int partition, long offset, String value) {
    return new DeliveredEvent(partition, offset, value);
  }

  private static String value(int partition, long offset) {
    return partition + "-" + offset;
  }
}
