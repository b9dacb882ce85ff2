package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.state.partition.PartitionConfig;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.TimestampRange;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TopicConfigTest {
  private static final TopicConfig DEFAULTS = TopicConfig.defaults(168);
  private static final List<String> VALUES =
      List.of(
          "",
          "-5",
          "-1",
          "0",
          "1",
          "0.5",
          "NaN",
          "4096",
          "1048588",
          "2147483647",
          "9223372036854775807",
          "true",
          "compact",
          "delete,compact",
          "producer",
          "lz4",
          "LogAppendTime");

  @Test
  void effectiveValuesDependOnlyOnTheStoredForm() throws IOException {
    for (int seed = 0; seed < TestScale.of(10, 30); seed++) {
      Random random = new Random(seed);
      TopicConfig config = DEFAULTS;
      for (int step = 0; step < 100; step++) {
        config = randomChange(config, random);

        var command = new MetadataCommand.AlterTopic(new UUID(0, 1), config, 1);
        var loaded =
            (MetadataCommand.AlterTopic) MetadataCodec.decodeCommand(MetadataCodec.encode(command));
        assertThat(loaded.config()).as("seed %s", seed).isEqualTo(config);
        assertThat(loaded.config())
            .as("seed %s", seed)
            .usingRecursiveComparison()
            .isEqualTo(config);
        assertThat(withFieldsOf(config, config)).as("seed %s", seed).isEqualTo(config);
        assertThat(fields(withFieldsOf(config, DEFAULTS)))
            .as("seed %s", seed)
            .isEqualTo(fields(config));
      }
      for (TopicSetting setting : TopicSetting.values()) {
        config = config.without(setting);
      }
      assertThat(config).as("seed %s", seed).isEqualTo(DEFAULTS);
    }
  }

  private static List<Object> fields(TopicConfig config) {
    return List.of(
        config.retentionMs(),
        config.retentionBytes(),
        config.segmentBytes(),
        config.maxRecordBytes(),
        config.compression(),
        config.cleanupPolicy(),
        config.timestampType());
  }

  private static TopicConfig withFieldsOf(TopicConfig source, TopicConfig target) {
    return target
        .withRetentionHours(source.retentionHours())
        .withRetentionBytes(source.retentionBytes())
        .withSegmentBytes(source.segmentBytes())
        .withMaxRecordBytes(source.maxRecordBytes())
        .withCompression(source.compression())
        .withCleanupPolicy(source.cleanupPolicy())
        .withTimestampType(source.timestampType());
  }

  private static TopicConfig randomChange(TopicConfig config, Random random) {
    TopicSetting setting = pick(List.of(TopicSetting.values()), random);
    List<String> valid =
        Stream.concat(VALUES.stream(), Stream.of(setting.defaultText()))
            .filter(value -> setting.findViolation(value).isEmpty())
            .toList();
    return switch (random.nextInt(20)) {
      case 0 -> config.withRetentionHours(1 + random.nextInt(3));
      case 1 -> config.withRetentionBytes(1 + random.nextInt(3));
      case 2 -> config.withSegmentBytes(4096 + random.nextInt(3));
      case 3 -> config.withMaxRecordBytes(1 + random.nextInt(3));
      case 4 -> config.withCompression(pick(List.of(Compression.values()), random));
      case 5 -> config.withCleanupPolicy(pick(List.of(CleanupPolicy.values()), random));
      case 6 -> config.withTimestampType(pick(List.of(TimestampType.values()), random));
      case 7 -> config.without(setting);
      default -> config.with(setting, pick(valid, random));
    };
  }

  private static <T> T pick(List<T> values, Random random) {
    return values.get(random.nextInt(values.size()));
  }

  @ParameterizedTest
  @CsvSource({
    "retention.ms, 0, 1",
    "retention.ms, 3600000000000, 3600000000000",
    "retention.ms, 3600000000001, -1",
    "retention.bytes, -5, -1",
    "retention.bytes, 0, 1",
    "segment.bytes, 2147483647, 1073741824",
    "max.decompressed.message.bytes, 4000000, 3145728"
  })
  void textIsKeptAndTheClosestSupportedValueApplies(String name, String text, long effective) {
    TopicSetting setting = TopicSetting.named(name).orElseThrow();

    TopicConfig config = DEFAULTS.with(setting, text);

    assertThat(config.text(setting)).isEqualTo(text);
    assertThat(config.longValue(setting)).isEqualTo(effective);
  }

  @ParameterizedTest
  @ValueSource(doubles = {-2, -0.5, 0, Double.NaN, Double.POSITIVE_INFINITY, 1_000_001})
  void rejectsInvalidRetention(double hours) {
    assertThatIllegalArgumentException().isThrownBy(() -> TopicConfig.defaults(hours));
    assertThatIllegalArgumentException().isThrownBy(() -> DEFAULTS.withRetentionHours(hours));
  }

  @Test
  void retentionSupportsFractionalHours() {
    assertThat(TopicConfig.defaults(-1).retentionMs()).isEqualTo(-1);
    assertThat(TopicConfig.defaults(1 / 3_600_000.0).retentionMs()).isEqualTo(1);
    assertThat(TopicConfig.defaults(0.001).retentionMs()).isEqualTo(3600);
    assertThat(TopicConfig.defaults(1e6).retentionMs()).isEqualTo(3_600_000_000_000L);
  }

  @Test
  void invalidValueCannotBeSet() {
    assertThatIllegalArgumentException().isThrownBy(() -> DEFAULTS.withSegmentBytes(1023));
    assertThatIllegalArgumentException().isThrownBy(() -> DEFAULTS.withMaxRecordBytes(-1));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> DEFAULTS.with(TopicSetting.SEGMENT_MS, "0"));
  }

  @Test
  void maxRecordBytesIsMaxMessageBytes() {
    TopicConfig config = DEFAULTS.withMaxRecordBytes(1000);

    assertThat(config).isEqualTo(DEFAULTS.with(TopicSetting.MAX_MESSAGE_BYTES, "1000"));
    assertThat(config.maxBatchBytes()).isEqualTo(1000);
    assertThat(config.maxDecompressedBytes()).isEqualTo(DEFAULTS.maxDecompressedBytes());
    assertThat(config.withMaxRecordBytes(1 << 20)).isEqualTo(DEFAULTS);
    assertThat(config.withMaxRecordBytes(1_048_588).maxRecordBytes()).isEqualTo(1_048_588);
  }

  @Test
  void topicKeepsItsRetentionInAClusterWithAnotherDefault() {
    TopicConfig moved = DEFAULTS.forCluster(1);

    assertThat(moved).isEqualTo(TopicConfig.defaults(1).withRetentionHours(168));
    assertThat(moved.without(TopicSetting.RETENTION_MS).retentionHours()).isEqualTo(1);
    assertThat(DEFAULTS.forCluster(168)).isEqualTo(DEFAULTS);
  }

  @Test
  void emptyCleanupPolicyRetainsEverything() {
    TopicConfig config = DEFAULTS.withRetentionBytes(1).with(TopicSetting.CLEANUP_POLICY, "");

    assertThat(PartitionConfig.of(config)).isEqualTo(PartitionConfig.of(TopicConfig.defaults(-1)));
  }

  @Test
  void timestampLimitsApplyOnlyToProducerTimestamps() {
    InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(1000));
    TopicConfig config = DEFAULTS.with(TopicSetting.MESSAGE_TIMESTAMP_BEFORE_MAX_MS, "10");

    assertThat(config.acceptedTimestamps(clock)).isEqualTo(new TimestampRange(990, Long.MAX_VALUE));
    assertThat(
            config
                .with(TopicSetting.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS, "5")
                .acceptedTimestamps(clock))
        .isEqualTo(new TimestampRange(990, 1005));
    assertThat(config.withTimestampType(TimestampType.LOG_APPEND_TIME).acceptedTimestamps(clock))
        .isEqualTo(TimestampRange.ALL);
  }

  @Test
  void manualDescribesEverySetting() throws IOException {
    String page = Files.readString(Path.of("../docs/events/topic-settings.md"));

    for (TopicSetting setting : TopicSetting.values()) {
      assertThat(page).contains("`" + setting.kafkaName() + "`");
    }
  }
}
