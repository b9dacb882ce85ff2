package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.Fixtures;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class QueueReconcilerTest {
  private static final UUID TOPIC = new UUID(7, 7);
  private static final TopicConfig CONFIG = TopicConfig.defaults(1);

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
  private final QueueTable table = new QueueTable(() -> StateLimits.UNLIMITED, () -> 1);
  private long index;

  @Test
  void incrementalPassEqualsAFullOneDespiteLostAndDelayedCommands() throws IOException {
    apply(new MetadataCommand.InitializeCluster(Fixtures.identity(0, 3)));
    apply(new MetadataCommand.CreateTopic(TOPIC, "t", 3, CONFIG));
    QueueReconciler incremental = new QueueReconciler(metadata::view, () -> true, () -> 0);
    List<DataCommand.OfQueue> delayed = new ArrayList<>();

    int steps = TestScale.of(400, 1000);
    for (int step = 1; step <= steps; step++) {
      changeQueue("q" + random.nextInt(6));
      if (step % (steps / 5) == 0) {
        apply(new MetadataCommand.AlterTopic(TOPIC, CONFIG, 3 + step / (steps / 5)));
      }
      List<DataCommand> commands = incremental.diff(1, 1, FeatureLevel.V1_0, table);

      assertThat(commands)
          .as("seed %s", seed)
          .containsExactlyInAnyOrderElementsOf(
              new QueueReconciler(metadata::view, () -> true, () -> 0)
                  .diff(1, 1, FeatureLevel.V1_0, table));
      commands.forEach(command -> delayed.add((DataCommand.OfQueue) command));
      while (!delayed.isEmpty() && random.nextInt(4) > 0) {
        DataCommand.OfQueue command = delayed.remove(random.nextInt(delayed.size()));
        if (random.nextInt(10) > 0) {
          var key = new QueueTable.QueueKey(TOPIC, command.partition(), command.sourceId());
          table.apply(key, QueueCommand.read(command.payload()), 0, 0);
        }
      }
    }
    assertThat(table.appliedOpens()).isPositive();
  }

  private void changeQueue(String name) throws IOException {
    Optional<Queue> before = metadata.view().queue(name);
    Optional<String> filter = Optional.of("value > " + random.nextInt(3));
    var settings =
        new QueueSettings(
            0,
            1000,
            RetryPolicy.DEFAULT,
            QueueOrder.NONE,
            false,
            filter,
            0,
            false,
            Optional.empty());
    var sources = List.of(new QueueSource(index, "t", TOPIC, List.of()));
    var created =
        new Queue(
            new UUID(9, index), name, sources, settings, Optional.empty(), new Owner("token:a"));
    Optional<Queue> after =
        random.nextInt(4) == 0
            ? Optional.empty()
            : Optional.of(before.orElse(created).with(settings));
    apply(new MetadataCommand.ReplaceQueue(name, before, after));
  }

  private void apply(MetadataCommand command) throws IOException {
    metadata.apply(TestEntries.of(++index, 1, 0, MetadataCodec.encode(command)));
  }
}
