package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;
import io.ottla.state.metadata.MetadataCommand.DeleteTopic;
import io.ottla.state.metadata.MetadataCommand.FinishRestore.Undo;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicDeletionsTest {
  private static final long SOURCE = 5;

  private static Topic topic(int number, int partitions) {
    return new Topic(
        new UUID(0, number),
        "t",
        Collections.nCopies(partitions, 1),
        TopicConfig.ofConsumerOffsets(1),
        0);
  }

  private static ClusterView delete(ClusterView view, Topic topic, long jobs, long nowMs) {
    List<Long> endOffsets = Collections.nCopies(topic.partitions(), 7L);
    var command = new DeleteTopic(topic.id(), Map.of(SOURCE, jobs), endOffsets, 1000);
    return TopicDeletions.delete(view.with(topic), topic, command, ClockReading.of(nowMs));
  }

  @Test
  void endOffsetsAreUnknownIfTheFenceHasEndedBeforeTheDeletion() {
    ClusterView view = delete(ClusterView.empty(), topic(1, 1), 1, 999);

    view = delete(view, topic(2, 1), 1, 1000);

    assertThat(view.topicDeletions())
        .map(TopicDeletion::endOffsets)
        .containsExactly(List.of(7L), List.of());
  }

  @Test
  void oldestDeletionsAreEvictedByTheirSize() throws IOException {
    ClusterView view = ClusterView.empty();

    for (int number = 1; number <= 70; number++) {
      view = delete(view, topic(number, Topic.MAX_PARTITIONS), 1, 0);
    }

    assertThat(view.topicDeletions()).hasSize(62);
    assertThat(view.topicDeletions().getLast().topicId()).isEqualTo(new UUID(0, 70));
    assertThat(MetadataCodec.decodeView(MetadataCodec.encodeView(view)).topicDeletions())
        .isEqualTo(view.topicDeletions());
  }

  @Test
  void queueCountsExactlyTheJobsThatNoRestoreHasBroughtBack() {
    Seeds.tryEach(20, seed -> deleteAndUndoAtRandom(new Random(seed)));
  }

  private static void deleteAndUndoAtRandom(Random random) {
    var queue =
        new Queue(
            new UUID(1, 1),
            "q",
            List.of(new QueueSource(SOURCE, "t", new UUID(0, 0), List.of())),
            QueueSettings.defaults(QueueSettings.EARLIEST),
            Optional.empty(),
            Owner.ANONYMOUS);
    ClusterView view = ClusterView.empty().withQueue("q", Optional.of(queue));
    Map<Integer, Long> missing = new HashMap<>();
    for (int step = 1; step <= 30; step++) {
      int number = random.nextInt(5);
      if (missing.containsKey(number)) {
        long remaining = random.nextBoolean() ? 0 : random.nextLong(missing.get(number) + 1);
        missing.put(number, remaining);
        var undo =
            new Undo(
                new UUID(0, number),
                remaining == 0 && random.nextBoolean(),
                remaining == 0 ? Map.of() : Map.of(SOURCE, remaining),
                Map.of());
        view = TopicDeletions.undo(view, undo, ClockReading.of(step));
      } else {
        missing.put(number, random.nextLong(1, 10));
        view = delete(view, topic(number, 1), missing.get(number), step);
      }

      QueueSource source = view.queue("q").orElseThrow().sources().getFirst();
      long expected = missing.values().stream().mapToLong(Long::longValue).sum();
      assertThat(source.expired()).isEqualTo(expected);
      assertThat(source.expiredAtMs() > 0).isEqualTo(expected > 0);
    }
  }
}
