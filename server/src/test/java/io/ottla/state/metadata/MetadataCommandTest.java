package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.security.authorization.Owner;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataCommandTest {
  private static final TopicConfig CONFIG = TopicConfig.defaults(168);

  @ParameterizedTest
  @ValueSource(
      strings = {"", ".", "..", "a/b", "ä", "a b", "__consumer_offsets", "__transaction_state"})
  void rejectsInvalidTopicName(String name) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MetadataCommand.CreateTopic(new UUID(0, 1), name, 1, CONFIG));
  }

  @ParameterizedTest
  @ValueSource(ints = {Integer.MIN_VALUE, -1, 0, 1001})
  void rejectsPartitionCountOutOfRange(int partitions) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MetadataCommand.CreateTopic(new UUID(0, 1), "t", partitions, CONFIG));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MetadataCommand.AlterTopic(new UUID(0, 1), CONFIG, partitions));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a\nb", "\u0000", "\u0085", "\uD83D", "\uDE00\uD83D"})
  void rejectsInvalidGroupOrProducerName(String label) {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> new MetadataCommand.RegisterConsumer(Optional.of(label), Owner.ANONYMOUS));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MetadataCommand.RegisterProducer(label, Owner.ANONYMOUS));
  }

  @Test
  void labelsAllowUnicodeAndUpTo249Characters() {
    assertThat(Names.isLabel("x".repeat(249))).isTrue();
    assertThat(Names.isLabel("x".repeat(250))).isFalse();
    assertThat(Names.isLabel("Gruppe ü \uD83D\uDE00/..")).isTrue();
  }

  @Test
  void rejectsClusterIdentityWithInvalidNumberOrBrokers() {
    ClusterIdentity valid = Fixtures.identity(0, 2);

    assertThatIllegalArgumentException().isThrownBy(() -> Fixtures.identity(0, 0));
    assertThatIllegalArgumentException().isThrownBy(() -> Fixtures.identity(0, 10));
    assertThatIllegalArgumentException().isThrownBy(() -> Fixtures.identity(-1, 1));
    assertThatIllegalArgumentException()
        .isThrownBy(() ->
            new ClusterIdentity(
                valid.clusterId(),
                0,
                "c",
                "c",
                1,
                1,
                valid.offsetsTopicId(),
                List.of(valid.brokers().get(1)),
                0,
                false,
                List.of(),
                Optional.empty(),
                Precedence.FIRST));
  }
}
