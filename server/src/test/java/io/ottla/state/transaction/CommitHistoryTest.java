package io.ottla.state.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.EVENTS_LOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a retry is not acknowledged as a duplicate of events that a recovery or restore has
 * lost.
 */
class CommitHistoryTest {
  private static final List<String> TOPICS = List.of("a", "b", "c");

  /** The commit numbers whose events each topic has. */
  private final Map<String, Set<Long>> stored = new HashMap<>();

  private final Map<Long, List<String>> topicsByCommit = new LinkedHashMap<>();
  private CommitHistory history = new CommitHistory();

  private record RestorePoint(CommitHistory.Snapshot history, String topic, Set<Long> stored) {}

  /** Without damage, the history knows exactly what each topic has. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryIsADuplicateOnlyIfAllIsStoredAndCommitsOnlyIfNothingIs(boolean includesDamage) {
    Random random = new Random(Seeds.current());
    TOPICS.forEach(topic -> stored.put(topic, new HashSet<>()));
    List<RestorePoint> points = new ArrayList<>();
    for (int step = 0; step < 300; step++) {
      String topic = TOPICS.get(random.nextInt(TOPICS.size()));
      int action = random.nextInt(20);
      if (action < 3 || points.isEmpty()) {
        points.add(new RestorePoint(history.snapshot(), topic, Set.copyOf(stored.get(topic))));
      } else if (action < 6) {
        restore(points.get(random.nextInt(points.size())));
      } else if (action == 6 && includesDamage) {
        stored.get(topic).removeIf(_ -> random.nextBoolean());
        EventLoss loss = random.nextBoolean() ? EventLoss.ANYWHERE : EventLoss.possibleIn(topic);
        history.addLosses(Set.of(), List.of(loss));
      } else {
        // The clock often stands still, and sometimes goes back.
        commit(step / 10 - random.nextInt(2), random.nextBoolean() ? List.of(topic) : TOPICS);
      }
      restart();

      topicsByCommit.forEach((number, topics) -> assertRetry(number, topics, includesDamage));
    }
  }

  private void assertRetry(long number, List<String> topics, boolean mayBeUncertain) {
    long storedCount = topics.stream().filter(topic -> stored.get(topic).contains(number)).count();
    TransactionResult exact =
        storedCount == topics.size() ? DUPLICATE : storedCount == 0 ? DONE : EVENTS_LOST;
    assertThat(history.checkRetry(number, topics))
        .isIn(exact, mayBeUncertain ? EVENTS_LOST : exact);
  }

  private void commit(long nowMs, List<String> topics) {
    long number = history.nextNumber(nowMs);
    assertThat(topicsByCommit.put(number, topics)).isNull();
    topics.forEach(topic -> stored.get(topic).add(number));
  }

  private void restore(RestorePoint point) {
    stored.put(point.topic(), new HashSet<>(point.stored()));
    history.addLosses(Set.of(point.topic()), point.history().lossesAfterRestoreOf(point.topic()));
  }

  private void restart() {
    CommitHistory.Snapshot snapshot = history.snapshot();
    history = new CommitHistory();
    history.restore(snapshot);
  }

  @Test
  void lossAffectsNeitherLaterCommitsNorOtherTopics() {
    long earlier = history.nextNumber(1);
    history.addLosses(Set.of(), List.of(EventLoss.possibleIn("a")));
    long later = history.nextNumber(1);

    assertThat(history.checkRetry(earlier, List.of("a", "b"))).isEqualTo(EVENTS_LOST);
    assertThat(history.checkRetry(earlier, List.of("b"))).isEqualTo(DUPLICATE);
    assertThat(history.checkRetry(later, List.of("a"))).isEqualTo(DUPLICATE);
  }

  @Test
  void restoreKeepsTheDamageThatItsRestorePointHad() {
    long number = history.nextNumber(1);
    history.addLosses(Set.of(), List.of(EventLoss.possibleIn("a")));

    history.addLosses(Set.of("a"), history.snapshot().lossesAfterRestoreOf("a"));

    assertThat(history.checkRetry(number, List.of("a"))).isEqualTo(EVENTS_LOST);
  }

  @Test
  void lossesBeyondTheLimitAreMergedAndNotForgotten() {
    List<Long> numbers = new ArrayList<>();
    for (int i = 0; i < 2 * CommitHistory.MAX_LOSSES; i++) {
      numbers.add(history.nextNumber(1));
      history.addLosses(Set.of(), List.of(EventLoss.completeIn("t" + i, 0)));
    }

    assertThat(history.snapshot().losses()).hasSize(CommitHistory.MAX_LOSSES);
    for (int i = 0; i < numbers.size(); i++) {
      assertThat(history.checkRetry(numbers.get(i), List.of("t" + i)))
          .isEqualTo(i <= CommitHistory.MAX_LOSSES ? EVENTS_LOST : DONE);
    }
  }
}
