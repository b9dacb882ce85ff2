package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.security.authorization.Owner;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that the replacement of a provisional cluster cannot lose anything. */
class ClusterPhaseTest {
  private static final long SEED = Seeds.current();
  private static final UUID TOPIC = new UUID(1, 1);

  private static ClusterView apply(ClusterView view, MetadataCommand command) throws IOException {
    var entry = new Entry(view.appliedIndex() + 1, 1, 1000, MetadataCodec.encode(command));
    return ClusterView.of(MetadataStateMachine.applyToView(view, entry).toState());
  }

  private static ClusterView provisional() throws IOException {
    ClusterView view =
        apply(ClusterView.empty(), new MetadataCommand.InitializeCluster(Fixtures.identity(0, 3)));
    return apply(view, new MetadataCommand.SetPhase(ClusterPhase.PROVISIONAL));
  }

  @Test
  void firstOfUseAndRetirementWinsForGood() throws IOException {
    var retire = new MetadataCommand.SetPhase(ClusterPhase.RETIRED);
    List<MetadataCommand> neutral =
        List.of(
            new MetadataCommand.AllocateProducerIds(100), new MetadataCommand.DeleteTopic(TOPIC));
    List<MetadataCommand> commands = new ArrayList<>(neutral);
    commands.add(retire);
    commands.add(new MetadataCommand.SetPhase(ClusterPhase.PERMANENT));
    commands.add(new MetadataCommand.CreateTopic(TOPIC, "t", 1, TopicConfig.defaults(1)));
    commands.add(new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS));
    Random random = new Random(SEED);

    for (int round = 0; round < 100; round++) {
      Collections.shuffle(commands, random);
      ClusterView view = provisional();
      ClusterPhase expected = ClusterPhase.PROVISIONAL;
      for (MetadataCommand command : commands) {
        view = apply(view, command);
        if (expected == ClusterPhase.PROVISIONAL && !neutral.contains(command)) {
          expected = command.equals(retire) ? ClusterPhase.RETIRED : ClusterPhase.PERMANENT;
        }
        assertThat(view.phase()).as("seed %s", SEED).isEqualTo(expected);
      }
      assertThat(view.hasUserObjects())
          .as("seed %s", SEED)
          .isEqualTo(expected == ClusterPhase.PERMANENT);
    }
  }

  @Test
  void clusterWithTopicCannotBecomeProvisional() throws IOException {
    ClusterView view =
        apply(
            provisional(), new MetadataCommand.CreateTopic(TOPIC, "t", 1, TopicConfig.defaults(1)));

    assertThat(apply(view, new MetadataCommand.SetPhase(ClusterPhase.PROVISIONAL)).phase())
        .isEqualTo(ClusterPhase.PERMANENT);
  }

  @Test
  void provisionalProducerIdsAreFarFromThoseOfOtherClusters() throws IOException {
    ClusterView view = apply(provisional(), new MetadataCommand.AllocateProducerIds(1));

    assertThat(view.producersRegistered()).isBetween(1L << 29, 1L << 30);
  }
}
