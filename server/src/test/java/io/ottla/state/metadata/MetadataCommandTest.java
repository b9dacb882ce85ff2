package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.security.authorization.Owner;
import io.ottla.storage.record.Compression;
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

  @ParameterizedTest
  @ValueSource(doubles = {-2, -0.5, Double.NaN, Double.POSITIVE_INFINITY, 1e10})
  void rejectsInvalidRetention(double hours) {
    assertRejected(TopicConfig.defaults(hours));
  }

  @Test
  void retentionSupportsFractionalHours() {
    assertThat(TopicConfig.defaults(-1).retentionMs()).isEqualTo(-1);
    assertThat(TopicConfig.defaults(0.001).retentionMs()).isEqualTo(3600);
    assertThat(TopicConfig.defaults(1e9).retentionMs()).isEqualTo(3_600_000_000_000_000L);
  }

  @Test
  void rejectsInvalidTopicConfig() {
    assertRejected(config(1, -2, 4096, 1));
    assertRejected(config(1, -1, 1, 1));
    assertRejected(config(1, -1, 4096, (3 << 20) + 1));
  }

  @Test
  void validationReportsFirstInvalidSetting() {
    assertThat(config(1 / 3_600_000.0, 1, 1024, 1).findViolation()).isEmpty();
    assertThat(config(-1, -1, 1 << 30, 3 << 20).findViolation()).isEmpty();
    assertThat(config(1_000_000, -1, 4096, 1).findViolation()).isEmpty();

    assertThat(invalidSetting(config(0, 0, 4096, 1))).isEqualTo("retention_hours");
    assertThat(invalidSetting(config(1_000_001, -1, 4096, 1))).isEqualTo("retention_hours");
    assertThat(invalidSetting(config(Double.NaN, -1, 4096, 1))).isEqualTo("retention_hours");
    assertThat(invalidSetting(config(1, 0, 4096, 1))).isEqualTo("retention_bytes");
    assertThat(invalidSetting(config(1, -1, 1023, 1))).isEqualTo("segment_bytes");
    assertThat(invalidSetting(config(1, -1, 4096, 0))).isEqualTo("max_record_bytes");
  }

  private static String invalidSetting(TopicConfig config) {
    return config.findViolation().orElseThrow().setting();
  }

  private static TopicConfig config(
      double retentionHours, long retentionBytes, long segmentBytes, int maxRecordBytes) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        Compression.LZ4,
        CleanupPolicy.DELETE,
        maxRecordBytes);
  }

  private static void assertRejected(TopicConfig config) {
    UUID id = new UUID(0, 1);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MetadataCommand.CreateTopic(id, "t", 1, config));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MetadataCommand.AlterTopic(id, config, 1));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Topic(id, "t", List.of(1), config, 0));
  }

  @Test
  void rejectsClusterIdentityWithInvalidNumberOrBrokers() {
    ClusterIdentity valid = Fixtures.identity(0, 2);

    assertThatIllegalArgumentException().isThrownBy(() -> Fixtures.identity(0, 0));
    assertThatIllegalArgumentException().isThrownBy(() -> Fixtures.identity(0, 10));
    assertThatIllegalArgumentException().isThrownBy(() -> Fixtures.identity(-1, 1));
    assertThatIllegalArgumentException()
        .isThrownBy(
            () ->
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
                    Optional.empty()));
  }
}
