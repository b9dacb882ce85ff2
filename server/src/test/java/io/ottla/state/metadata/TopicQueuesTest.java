package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies topic and queue commands that were built from outdated views, as concurrent requests
 * produce them.
 */
class TopicQueuesTest {
  private static final long RESTORED_END_OFFSET = 7;

  private final MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
  private final Set<UUID> restoredIds = new HashSet<>();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void noInterleavingCompactsOrReplaysTheTopicOfAQueue(long seed) throws IOException {
    Random random = new Random(seed);
    apply(new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)));
    List<MetadataCommand> inFlight = new ArrayList<>();
    int restoredWithQueue = 0;

    for (int step = 0; step < 2000; step++) {
      inFlight.add(randomCommand(random));
      if (inFlight.size() > 3) {
        apply(inFlight.remove(random.nextInt(inFlight.size())));
      }
      Topic topic = metadata.view().topic("t").orElse(null);
      Queue queue = metadata.view().queue("q").orElse(null);
      if (topic == null || queue == null) {
        continue;
      }
      assertThat(topic.config().compacted()).as("compacted at step %d", step).isFalse();
      if (restoredIds.contains(topic.id())) {
        restoredWithQueue++;
        assertThat(queue.sources().getFirst().startOffset(topic, 0))
            .as("start offset at step %d", step)
            .isEqualTo(RESTORED_END_OFFSET);
      }
    }

    assertThat(restoredWithQueue).isPositive();
  }

  private MetadataCommand randomCommand(Random random) {
    ClusterView view = metadata.view();
    UUID newId = new UUID(1, random.nextLong());
    UUID topicId = view.topic("t").map(Topic::id).orElse(newId);
    TopicConfig config =
        TopicConfig.defaults(1)
            .withCleanupPolicy(random.nextBoolean() ? CleanupPolicy.COMPACT : CleanupPolicy.DELETE);
    List<Long> offsets = List.of(RESTORED_END_OFFSET);
    return switch (random.nextInt(7)) {
      case 0 -> new MetadataCommand.CreateTopic(newId, "t", 1, config);
      case 1 -> new MetadataCommand.AlterTopic(topicId, config, 1);
      case 2 -> new MetadataCommand.DeleteTopic(topicId);
      case 3 -> {
        restoredIds.add(newId);
        yield new MetadataCommand.BeginRestore(
            List.of(new Topic(newId, "t", List.of(1), config, 0)));
      }
      case 4 ->
          new MetadataCommand.FinishRestore(
              view.restoringTopics().stream().map(Topic::id).toList(),
              Map.of("t", offsets),
              List.of());
      case 5 -> new MetadataCommand.ReplaceQueue("q", view.queue("q"), Optional.empty());
      default -> {
        var sources = List.of(new Queue.QueueSource(1, "t", topicId, offsets));
        var queue =
            new Queue(
                newId,
                "q",
                sources,
                Queue.QueueSettings.defaults(0),
                Optional.empty(),
                Owner.ANONYMOUS);
        yield new MetadataCommand.ReplaceQueue("q", Optional.empty(), Optional.of(queue));
      }
    };
  }

  private void apply(MetadataCommand command) throws IOException {
    long index = Math.max(0, metadata.view().appliedIndex()) + 1;
    metadata.apply(TestEntries.of(index, 1, index, MetadataCodec.encode(command)));
  }
}
